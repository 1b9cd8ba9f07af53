import ProconsulAge
import ConsulClient
import Model
import ProconsulFiles
import ProconsulSnapshotArchive
import ProconsulSystem

/// A snapshot file: an archive or, in the data directory of a server, a `state.bin` beside its `meta.json`. Read in chunks, so
/// that its size does not matter.
struct SnapshotFile {
  let path: String
  /// Decrypts an encrypted archive; nil if no key was given.
  private let decryptor: AgeDecryptor?

  init(_ path: String, _ decryptor: AgeDecryptor? = nil) {
    self.path = path
    self.decryptor = decryptor
  }

  /// Saves a snapshot of the servers in this file, and verifies what is on disk. After a failure there is no file.
  ///
  /// - Parameter recipients: the public keys to encrypt to. If there are any, no unencrypted data reaches the disk.
  func download(_ client: ConsulClient, _ options: QueryOptions, for recipients: [AgeRecipient]) async throws
    -> SnapshotArchiveMetadata
  {
    var encryptor = recipients.isEmpty ? nil : try AgeEncryptor(to: recipients)
    let archive = try await explaining("Error saving snapshot") { try await client.snapshots.save(options) }
    do {
      try await explaining("Error writing unverified snapshot file") {
        let output = try OpenFile(path, .overwrite)
        for try await piece in archive { try output.write(encryptor?.consume(piece) ?? piece) }
        try output.write(encryptor?.finish() ?? [])
        try output.synchronize()
      }
      return try await explaining("Error verifying snapshot file") {
        try SnapshotFile(path, encryptor?.decryptor).read { _ in }
      }
    } catch {
      try? FileSystem.removeFile(path)
      throw error
    }
  }

  /// Reads the whole file and passes the bytes of the state to `body`.
  ///
  /// - Throws: `FileError` if it cannot be opened, `SnapshotArchiveError` if it is damaged.
  func read(_ body: @escaping (UnsafeRawBufferPointer) throws -> Void) throws -> SnapshotArchiveMetadata {
    let name = path.split(separator: "/").last.map(String.init) ?? path
    if name == "state.bin" { return try readState(body) }
    var reading = try ArchiveReading(decryptor, state: body)
    try Files.forEachPiece(of: path) { try reading.consume(Array($0)) }
    return try reading.finish()
  }

  private func readState(_ body: (UnsafeRawBufferPointer) throws -> Void) throws -> SnapshotArchiveMetadata {
    let json = try FileReader.read(path.dropLast("state.bin".count) + "meta.json")
    let metadata: SnapshotArchiveMetadata
    do {
      metadata = try SnapshotArchiveMetadata(json: json)
    } catch {
      throw SnapshotArchiveError.metadata("\(error)")
    }
    try Files.forEachPiece(of: path, body)
    return metadata
  }

  /// Reads the whole file and passes every record of the state to `body`, the header first.
  func records(_ body: @escaping (SnapshotRecordReader.Element) throws -> Void) throws -> SnapshotArchiveMetadata {
    var records = SnapshotRecordReader()
    let metadata = try read { try records.consume($0, body) }
    try records.finish(body)
    return metadata
  }

  /// The error message of the snapshot commands.
  static func failure(_ error: any Error) -> CommandFailure {
    if let error = error as? FileError, error.operation == "open" {
      return CommandFailure("Error opening snapshot file: \(error)")
    }
    return CommandFailure("Error reading snapshot", because: error)
  }
}
