import Crypto
import ProconsulFiles
import ProconsulSystem
import Synchronization
import SystemPackage

/// Snapshot archives in a local directory.
package final class ArchiveFolder: Sendable {
  private struct DifferentCopy: Error, CustomStringConvertible {
    var description: String { "the copy differs from the original file" }
  }

  private static let damagedSuffix = ".damaged"

  package let folder: String
  /// Whether each archive passed its last verification, so that retention reads it only once.
  private let verdicts = Mutex<[StoredArchive: Bool]>([:])

  package init(_ folder: String) { self.folder = folder }

  package func place(of id: ArchiveID) -> String { "\(folder)/\(id.fileName)" }

  package func add(_ source: String, as id: ArchiveID) throws {
    do { try FileSystem.makeHardLink(to: source, at: place(of: id)) } catch { try copy(source, to: place(of: id)) }
    // The new name has to be on disk before older archives are deleted.
    do {
      try FileSystem.synchronizeDirectory(folder)
    } catch {
      // Some network file systems cannot sync a directory.
      guard error.code == .invalidArgument else { throw error }
    }
  }

  private func copy(_ source: String, to target: String) throws {
    let partial = target + ".partial"
    defer { try? FileSystem.removeFile(partial) }
    let output = try OpenFile(partial, .overwrite)
    try Files.forEachPiece(of: source) { try output.write($0) }
    try output.synchronize()
    guard try Self.digest(of: partial) == Self.digest(of: source) else { throw DifferentCopy() }
    try FileSystem.move(partial, to: target)
  }

  private static func digest(of path: String) throws -> SHA256.Digest {
    var hash = SHA256()
    try Files.forEachPiece(of: path) { hash.update(bufferPointer: $0) }
    return hash.finalize()
  }

  package func fetch(_ archive: StoredArchive, _ take: ([UInt8]) throws -> Void) throws {
    try Files.forEachPiece(of: place(of: archive.id)) { try take(Array($0)) }
  }

  package func archives() throws -> [StoredArchive] {
    let found = try FileSystem.names(in: folder).compactMap { name -> StoredArchive? in
      guard let id = ArchiveID(fileName: name),
        let status = try? FileSystem.status(of: place(of: id), followsLinks: false),
        status.kind == .regular
      else { return nil }
      return StoredArchive(id: id, size: status.size)
    }
    let present = Set(found)
    verdicts.withLock { $0 = $0.filter { present.contains($0.key) } }
    return found
  }

  package func isWhole(_ archive: StoredArchive) -> Bool {
    // An encrypted archive cannot be verified without the key. It was verified before it got its final name.
    if archive.id.isEncrypted { return archive.size > 0 }
    if let verdict = verdicts.withLock({ $0[archive] }) { return verdict }
    // A failure is not remembered, since its cause may pass.
    guard (try? Self.verify(place(of: archive.id))) != nil else { return false }
    record(archive, isWhole: true)
    return true
  }

  package func record(_ archive: StoredArchive, isWhole: Bool) { verdicts.withLock { $0[archive] = isWhole } }

  package func isKnownToBeDamaged(_ archive: StoredArchive) -> Bool { verdicts.withLock { $0[archive] == false } }

  /// The position that an archive claims at its beginning; nil if it is encrypted or cannot be read.
  package func position(of archive: StoredArchive) -> ArchivePosition? {
    guard !archive.id.isEncrypted, var reading = try? ArchiveReading(nil, state: { _ in }) else { return nil }
    try? Files.forEachPiece(of: place(of: archive.id)) { piece in
      // Small slices, because all that is consumed is also decompressed and hashed.
      for start in stride(from: 0, to: piece.count, by: 1024) {
        try reading.consumeBeginning(Array(piece[start...].prefix(1024)))
      }
    }
    return reading.claimedPosition
  }

  /// Gives damaged archives a name that no archive has, and deletes those that were set aside before.
  package func setAside(_ damaged: Set<ArchiveID>) throws {
    for name in try FileSystem.names(in: folder) where name.hasSuffix(Self.damagedSuffix) {
      guard ArchiveID(fileName: name.dropLast(Self.damagedSuffix.count)) != nil else { continue }
      try? FileSystem.removeFile("\(folder)/\(name)")
    }
    for path in damaged.map(place(of:)) where FileSystem.kind(of: path) == .regular {
      try FileSystem.move(path, to: path + Self.damagedSuffix)
    }
  }

  /// Reads an unencrypted archive to its end.
  package static func verify(_ path: String) throws {
    let reader = try SnapshotArchiveReader { _ in }
    try Files.forEachPiece(of: path) { try reader.consume($0) }
    _ = try reader.finish()
  }

  package func remove(_ id: ArchiveID) throws {
    try FileSystem.removeFile(place(of: id))
  }
}
