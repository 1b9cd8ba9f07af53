import Model
import ProconsulAge
import ProconsulSnapshotArchive

/// Verifies an archive that arrives in pieces, and decrypts it first if it is encrypted.
struct ArchiveReading {
  private let reader: SnapshotArchiveReader
  private let archive: ([UInt8]) -> Void
  private var decryptor: AgeDecryptor?
  private var hasBegun = false

  /// - Parameters:
  ///   - decryptor: nil without a key.
  ///   - archive: gets the archive as servers take it.
  ///   - state: gets the state in the archive.
  init(
    _ decryptor: AgeDecryptor?, archive: @escaping ([UInt8]) -> Void = { _ in },
    state: @escaping (UnsafeRawBufferPointer) throws -> Void
  ) throws {
    self.decryptor = decryptor
    self.archive = archive
    reader = try SnapshotArchiveReader(state: state)
  }

  mutating func consume(_ piece: [UInt8]) throws {
    if !exchange(&hasBegun, with: true) {
      let isEncrypted = AgeDecryptor.isEncrypted(beginning: piece)
      if isEncrypted, decryptor == nil { throw CommandFailure("the snapshot is encrypted; add -age-identity-file") }
      if !isEncrypted { decryptor = nil }
    }
    try pass(try decryptor?.consume(piece) ?? piece)
  }

  mutating func finish() throws -> SnapshotArchiveMetadata {
    if hasBegun, let rest = try decryptor?.finish() { try pass(rest) }
    return try reader.finish()
  }

  private func pass(_ bytes: [UInt8]) throws {
    archive(bytes)
    try bytes.withUnsafeBytes { try reader.consume($0) }
  }
}

extension SnapshotAgentSettings.Encryption {
  /// Nil without an identity.
  func decryptor() throws -> AgeDecryptor? { identityFile.isEmpty ? nil : AgeDecryptor(with: try readIdentities()) }
}
