import ProconsulCodec

// A segment: a file of fixed size, filled with zeros before its first use. Writing records never changes its size or
// allocation, so one fdatasync makes them durable.
//
//   0  8 bytes  "PCRAFTLG"
//   8  u32      format version
//  12  u32      0
//  16  u64      sequence number (also the file's name)
//  24  u64      size of the file
//  32  u64      salt of all checksums in the file
//  40  u8×20    0
//  60  u32      CRC-32C of bytes 0 ..< 60
// 512           `SegmentMark`
//  4096         records
//
// A file gets its final name only when header and zeros are durable. So a damaged header is never caused by a crash.

enum LogSegment {
  static let magic: [UInt8] = Array("PCRAFTLG".utf8)
  static let version: UInt32 = 1
  static let headerBytes = 64
  static let recordsStart = 4096
  static let suffix = ".log"
  static let temporaryName = "prepare.tmp"

  struct Header: Equatable {
    var sequence: UInt64
    var size: UInt64
    var salt: UInt64

    func encoded() -> [UInt8] {
      var bytes = LogSegment.magic
      bytes.appendLittleEndian(LogSegment.version)
      bytes.appendLittleEndian(UInt32(0))
      bytes.appendLittleEndian(sequence)
      bytes.appendLittleEndian(size)
      bytes.appendLittleEndian(salt)
      bytes.append(contentsOf: [UInt8](repeating: 0, count: 20))
      bytes.appendLittleEndian(bytes.withUnsafeBytes { CRC32C.of($0) })
      return bytes
    }

    init(sequence: UInt64, size: UInt64, salt: UInt64) {
      self.sequence = sequence
      self.size = size
      self.salt = salt
    }

    /// - Parameter bytes: the first `headerBytes` of `file`.
    init(decoding bytes: UnsafeRawBufferPointer, file: String) throws(StorageError) {
      guard bytes.count >= LogSegment.headerBytes else {
        throw .corrupt(file: file, offset: UInt64(bytes.count), reason: "the header is truncated")
      }
      guard bytes[0..<8].elementsEqual(LogSegment.magic) else {
        throw .corrupt(file: file, offset: 0, reason: "not a log segment")
      }
      let version = bytes.littleEndian(at: 8, as: UInt32.self)
      let sum = CRC32C.of(UnsafeRawBufferPointer(rebasing: bytes[0..<60]))
      guard sum == bytes.littleEndian(at: 60, as: UInt32.self) else {
        throw .corrupt(file: file, offset: 0, reason: "the header's checksum does not match")
      }
      guard version <= LogSegment.version else {
        throw .newerFormat(file: file, version: version, supported: LogSegment.version)
      }
      sequence = bytes.littleEndian(at: 16, as: UInt64.self)
      size = bytes.littleEndian(at: 24, as: UInt64.self)
      salt = bytes.littleEndian(at: 32, as: UInt64.self)
    }
  }

  static func name(sequence: UInt64) -> String {
    let digits = String(sequence)
    return String(repeating: "0", count: max(0, 20 - digits.count)) + digits + suffix
  }

  /// The sequence number in the name of a segment; nil for other names.
  static func sequence(ofName name: String) -> UInt64? {
    guard name.hasSuffix(suffix), name.utf8.count == 20 + suffix.utf8.count else { return nil }
    return UInt64(name.dropLast(suffix.count))
  }

  static func sequences(in directory: String, on disk: any Disk) throws(StorageError) -> [UInt64] {
    try onDisk { () throws(DiskError) in try disk.list(directory) }.compactMap(sequence(ofName:)).sorted()
  }

  /// - Throws: unless the header is valid, and matches the name and the size of the file.
  static func header(of file: any DiskFile, path: String, sequence: UInt64) throws(StorageError) -> Header {
    let size = try onDisk { () throws(DiskError) in try file.size() }
    let start = try onDisk { () throws(DiskError) in try file.read(headerBytes, at: 0) }
    let header = try start.withBytes { bytes throws(StorageError) in try Header(decoding: bytes, file: path)
    }
    guard header.sequence == sequence else {
      throw .corrupt(file: path, offset: 16, reason: "the file belongs to segment \(header.sequence)")
    }
    guard header.size == size, size <= UInt64(UInt32.max) else {
      throw .corrupt(file: path, offset: size, reason: "expected a file of \(header.size) bytes")
    }
    return header
  }

  /// Creates a segment that is ready for writing; the file and its name are durable. After a failure the same number can be
  /// reused, whether or not the file exists.
  static func create(on disk: any Disk, directory: String, header: Header) throws(DiskError) -> any DiskFile {
    let temporary = directory + "/" + temporaryName
    do throws(DiskError) {
      let file = try disk.open(temporary, .create)
      try file.writeZeros(from: 0, to: header.size)
      try file.write(header.encoded(), at: 0)
      try SegmentMark(salt: header.salt, syncedTo: recordsStart, at: .start).write(to: file, sequence: header.sequence)
      try file.synchronize()
      try disk.rename(temporary, to: directory + "/" + name(sequence: header.sequence))
      try disk.synchronizeDirectory(directory)
      return file
    } catch {
      // The partial segment may have taken the last free space.
      try? disk.remove(temporary)
      throw error
    }
  }
}

extension DiskFile {
  /// A page at a time. After larger writes, Linux keeps the file in larger units, and each sync of a record takes a tenth longer.
  func writeZeros(from start: UInt64, to end: UInt64) throws(DiskError) {
    let page = [UInt8](repeating: 0, count: 4096)
    var offset = start
    while offset < end {
      let count = Int(min(UInt64(page.count) - offset % UInt64(page.count), end - offset))
      try writePaced(count == page.count ? page : Array(page.prefix(count)), at: offset)
      offset += UInt64(count)
    }
  }
}
