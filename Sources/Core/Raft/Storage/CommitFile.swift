import Synchronization

/// The position of a committed entry, and how far each server is known to have come. The file is overwritten in place, so it
/// needs no free space on a full disk.
///
///   0  u64  index
///   8  u64  term
///  16  u32  CRC-32C of both; earlier releases write and read no more
///  20  u32  length of the list
///  24       for each server: u64 index, u32 length of its ID, the ID; then u32 CRC-32C of all from 20 on
final class CommitFile: Sendable {
  struct Content: Sendable, Equatable {
    var position = LogPosition.start
    var acknowledged: AcknowledgedIndexes = [:]
  }

  private static let positionBytes = 20
  private static let bytesMax = 1 << 20

  let disk: any Disk
  let directory: String
  /// Held during each use of the file. It is true once the last content has been stored.
  private let isFinal = Mutex(false)

  init(disk: any Disk, directory: String) {
    self.disk = disk
    self.directory = directory
  }

  var path: String { directory + "/commit" }

  /// Nil if there is no file.
  ///
  /// - Throws: if the file is torn, damaged or unreadable.
  func load() throws(StorageError) -> Content? {
    let read = isFinal.withLock { _ in
      Result { () throws(DiskError) -> [UInt8]? in
        guard try disk.exists(path) else { return nil }
        let file = try disk.open(path, .read)
        return try file.read(min(Int(clamping: try file.size()), Self.bytesMax), at: 0)
      }
    }
    guard let bytes = try onDisk({ () throws(DiskError) in try read.get() }) else { return nil }
    guard let content = bytes.withUnsafeBytes(Self.decode), bytes.starts(with: Self.encode(content).prefix(bytes.count))
    else { throw .corrupt(file: path, offset: 0, reason: "the checksum does not match") }
    return content
  }

  /// - Parameter isLast: later calls store nothing. They come from a job that was begun earlier.
  func store(_ content: Content, isLast: Bool = false) throws(DiskError) {
    try isFinal.withLock { isFinal in
      Result { () throws(DiskError) in
        guard !isFinal else { return }
        isFinal = isLast
        let bytes = Self.encode(content)
        // A crash must not leave an empty file, which would count as damage.
        guard try disk.exists(path) else { return try disk.replace(path, in: directory, with: bytes) }
        let file = try disk.open(path, .readWrite)
        try file.write(bytes, at: 0)
        try file.synchronize()
      }
    }.get()
  }

  func remove() throws(StorageError) {
    try onDisk { () throws(DiskError) in try disk.removeDurably(path, in: directory) }
  }

  /// Does not look at the checksums.
  private static func decode(_ bytes: UnsafeRawBufferPointer) -> Content? {
    guard bytes.count >= positionBytes else { return nil }
    var content = Content(
      position: LogPosition(
        index: bytes.littleEndian(at: 0, as: LogIndex.self), term: bytes.littleEndian(at: 8, as: Term.self)))
    if bytes.count == positionBytes { return content }
    guard bytes.count >= 28 else { return nil }
    let end = 24 + Int(bytes.littleEndian(at: 20, as: UInt32.self))
    guard end <= bytes.count - 4 else { return nil }
    var offset = 24
    while offset + 12 <= end {
      let next = offset + 12 + Int(bytes.littleEndian(at: offset + 8, as: UInt32.self))
      guard next <= end else { return nil }
      content.acknowledged[String(decoding: bytes[offset + 12..<next], as: UTF8.self)] = bytes.littleEndian(
        at: offset, as: LogIndex.self)
      offset = next
    }
    return content
  }

  private static func encode(_ content: Content) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendLittleEndian(content.position.index)
    bytes.appendLittleEndian(content.position.term)
    bytes.appendLittleEndian(bytes.withUnsafeBytes { CRC32C.of($0) })
    var list: [UInt8] = []
    for (id, index) in content.acknowledged.sorted(by: { $0.key < $1.key }) {
      list.appendLittleEndian(index)
      list.appendLittleEndian(UInt32(clamping: id.utf8.count))
      list += id.utf8
    }
    bytes.appendLittleEndian(UInt32(clamping: list.count))
    bytes += list
    // Its own checksum, since an earlier release may have overwritten the position since.
    bytes.appendLittleEndian(bytes[positionBytes...].withUnsafeBytes { CRC32C.of($0) })
    return bytes
  }
}
