/// Why an archive cannot be used. Texts follow Consul's.
package enum SnapshotArchiveError: Error, Equatable, CustomStringConvertible {
  /// The archive has no bytes.
  case empty
  /// The archive is not a gzip file.
  case notCompressed
  /// The compressed data is truncated, damaged, or followed by other data.
  case compression(String)
  /// The tar structure or one of its members is invalid.
  case structure(String)
  /// The content of a member does not match its hash.
  case wrongHash(member: String)
  /// `SHA256SUMS` does not match the members.
  case hashList(String)
  case metadata(String)
  /// The source or sink of the content failed.
  case content(String)

  package var description: String {
    switch self {
    case .empty: "failed to decompress snapshot: EOF"
    case .notCompressed: "failed to decompress snapshot: gzip: invalid header"
    case .compression(let reason), .structure(let reason): "failed to read snapshot file: \(reason)"
    case .wrongHash(let member):
      "failed to read snapshot file: failed checking integrity of snapshot: hash check failed for \"\(member)\""
    case .hashList(let reason):
      "failed to read snapshot file: failed checking integrity of snapshot: \(reason)"
    case .metadata(let reason): "failed to read snapshot file: failed to decode snapshot metadata: \(reason)"
    case .content(let reason): "failed to read or write snapshot data: \(reason)"
    }
  }
}
