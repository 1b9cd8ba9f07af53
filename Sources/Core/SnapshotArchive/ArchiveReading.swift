package import ProconsulAge

/// Verifies an archive that arrives in pieces, and decrypts it first if it is encrypted.
package struct ArchiveReading {
  private struct MissingKey: Error, CustomStringConvertible {
    var description: String { "the snapshot is encrypted; add -age-identity-file" }
  }

  private struct BeginningEnded: Error {}

  /// Bytes that hold the metadata of an archive in the usual order, even with the header and first chunk of age.
  static let beginningSize: Int64 = 128 << 10

  private let reader: SnapshotArchiveReader
  private let archive: ([UInt8]) throws -> Void
  private var decryptor: AgeDecryptor?
  private var hasBegun = false

  /// - Parameters:
  ///   - decryptor: nil without a key.
  ///   - archive: receives the decrypted archive, in the form that servers accept.
  ///   - state: receives the state in the archive.
  package init(
    _ decryptor: AgeDecryptor?, archive: @escaping ([UInt8]) throws -> Void = { _ in },
    state: @escaping (UnsafeRawBufferPointer) throws -> Void
  ) throws {
    self.decryptor = decryptor
    self.archive = archive
    reader = try SnapshotArchiveReader(state: state)
  }

  package mutating func consume(_ piece: [UInt8]) throws {
    if !exchange(&hasBegun, with: true) {
      let isEncrypted = AgeDecryptor.isEncrypted(beginning: piece)
      if isEncrypted, decryptor == nil { throw MissingKey() }
      if !isEncrypted { decryptor = nil }
    }
    try pass(try decryptor?.consume(piece) ?? piece)
  }

  /// Like `consume`, but ends the reading with an error once `claimedPosition` is known.
  mutating func consumeBeginning(_ piece: [UInt8]) throws {
    try consume(piece)
    if claimedPosition != nil { throw BeginningEnded() }
  }

  /// Nothing has verified it before `finish`.
  var claimedPosition: ArchivePosition? { reader.claimedMetadata.map { ArchivePosition($0) } }

  package mutating func finish() throws -> SnapshotArchiveMetadata {
    if hasBegun, let rest = try decryptor?.finish() { try pass(rest) }
    return try reader.finish()
  }

  private func pass(_ bytes: [UInt8]) throws {
    try archive(bytes)
    try bytes.withUnsafeBytes { try reader.consume($0) }
  }
}
