/// The file with a server's `HistoryIdentity`: one line of text, followed by a space and its CRC-32C in hexadecimal.
struct ClusterFile: Sendable {
  private static let bytesMax = 256

  let disk: any Disk
  let directory: String

  var path: String { directory + "/cluster-id" }

  /// Nil if there is no file.
  ///
  /// - Throws: `corrupt` for a damaged file, and `disk` for one that cannot be read.
  func load() throws(StorageError) -> HistoryIdentity? {
    guard try onDisk({ () throws(DiskError) in try disk.exists(path) }) else { return nil }
    let bytes = try onDisk { () throws(DiskError) in
      // A process that crashed after the rename may not have made it durable.
      try disk.synchronizeDirectory(directory)
      return try disk.open(path, .read).read(Self.bytesMax, at: 0)
    }
    let text = bytes.lastIndex(of: UInt8(ascii: " ")).map { String(decoding: bytes[..<$0], as: UTF8.self) }
    guard let identity = text.flatMap(HistoryIdentity.init), bytes == Self.encode(identity) else {
      throw .corrupt(file: path, offset: 0, reason: "the checksum does not match")
    }
    return identity
  }

  /// Like `load`, but a damaged file counts as missing, because the other servers have the identity.
  func loadUnlessDamaged(_ report: (StorageError) -> Void = { _ in }) throws(StorageError) -> HistoryIdentity? {
    do {
      return try load()
    } catch {
      guard error.isDamage else { throw error }
      report(error)
      return nil
    }
  }

  func store(_ identity: HistoryIdentity) throws(StorageError) {
    try onDisk { () throws(DiskError) in try disk.replace(path, in: directory, with: Self.encode(identity)) }
  }

  func remove() throws(StorageError) {
    try onDisk { () throws(DiskError) in try disk.removeDurably(path, in: directory) }
  }

  private static func encode(_ identity: HistoryIdentity) -> [UInt8] {
    let bytes = Array(identity.text.utf8)
    return bytes + " \(String(bytes.withUnsafeBytes { CRC32C.of($0) }, radix: 16))\n".utf8
  }
}
