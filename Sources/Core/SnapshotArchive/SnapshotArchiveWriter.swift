import Basics
import Crypto
import Model

/// Writes a state as an archive, piece by piece: a compressed tar of `meta.json`, `state.bin` and their hashes
/// (wire/snapshot.md, "Archive"). Only one piece is in memory at a time.
package final class SnapshotArchiveWriter {
  /// Reads the next bytes of the state into a buffer and returns their number.
  package typealias Source = (UnsafeMutableRawBufferPointer) throws -> Int

  private enum Stage { case metadata, state, hashes, done }

  private static let pieceSize = 64 << 10

  private let metadata: [UInt8]
  private let size: Int64
  private let modified: Int64
  private let source: Source
  private let compressor: GzipCompressor
  private var stage = Stage.metadata
  private var written: Int64 = 0
  private var hash = SHA256()

  /// - Parameters:
  ///   - metadata: its `size` must be the exact size of the state.
  ///   - modified: the modification time of the members, in seconds since 1970.
  package init(_ metadata: SnapshotArchiveMetadata, modified: Int64, state: @escaping Source)
    throws(SnapshotArchiveError)
  {
    self.metadata = Array((metadata.json + "\n").utf8)
    size = metadata.size
    self.modified = modified
    source = state
    compressor = try GzipCompressor()
  }

  /// The next bytes of the archive; nil at its end.
  ///
  /// - Throws: `SnapshotArchiveError`; the archive is unusable then.
  package func next() throws(SnapshotArchiveError) -> [UInt8]? {
    var out: [UInt8] = []
    while out.isEmpty {
      switch stage {
      case .metadata:
        try compressor.compress(
          member(SnapshotMember.metadata, metadata) + header(SnapshotMember.state, size), into: &out)
        stage = .state
      case .state: try writeState(into: &out)
      case .hashes:
        let list =
          Self.line(SHA256.hash(data: metadata), SnapshotMember.metadata)
          + Self.line(hash.finalize(), SnapshotMember.state)
        let end = [UInt8](repeating: 0, count: 2 * TarHeader.blockSize)
        try compressor.compress(member(SnapshotMember.hashes, Array(list.utf8)) + end, into: &out)
        try compressor.finish(into: &out)
        stage = .done
      case .done: return nil
      }
    }
    return out
  }

  private func writeState(into out: inout [UInt8]) throws(SnapshotArchiveError) {
    guard written < size else {
      let padding = TarHeader.padding(after: UInt64(clamping: size))
      try compressor.compress([UInt8](repeating: 0, count: padding), into: &out)
      stage = .hashes
      return
    }
    let wanted = Int(min(size - written, Int64(Self.pieceSize)))
    var failure: SnapshotArchiveError?
    let piece = [UInt8](unsafeUninitializedCapacity: wanted) { buffer, count in
      do {
        let read = try source(UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[..<wanted]))
        count = min(max(read, 0), wanted)
      } catch {
        failure = .content("\(error)")
      }
    }
    if let failure { throw failure }
    if piece.isEmpty { throw .content("the state ends after \(written) of \(size) bytes") }
    hash.update(data: piece)
    written += Int64(piece.count)
    try compressor.compress(piece, into: &out)
  }

  private func header(_ name: String, _ size: Int64) -> [UInt8] {
    TarHeader(name: name, size: UInt64(clamping: size)).encode(modified: modified)
  }

  private func member(_ name: String, _ content: [UInt8]) -> [UInt8] {
    header(name, Int64(content.count)) + content
      + [UInt8](repeating: 0, count: TarHeader.padding(after: UInt64(content.count)))
  }

  private static func line(_ hash: SHA256.Digest, _ name: String) -> String { "\(Hexadecimal.text(hash))  \(name)\n" }
}
