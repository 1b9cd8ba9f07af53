import Model

/// Why a snapshot could not be read.
package enum SnapshotError: Error, Equatable, CustomStringConvertible {
  case malformed(offset: Int, MessagePackError)
  /// The stream ends within a record.
  case truncated(offset: Int)
  case enterpriseRecord(type: UInt8)
  case unknownField(UnknownField)
  /// See `DataFormat.refusal`.
  case newerFormat(String)
  /// An object refers to a missing one.
  case inconsistent(String)

  package var description: String {
    switch self {
    case .malformed(let offset, let error): "snapshot record at byte \(offset) does not decode: \(error)"
    case .truncated(let offset): "snapshot ends within the record at byte \(offset)"
    case .enterpriseRecord(let type):
      "the snapshot was saved by Consul Enterprise and has a record of type \(type), which cannot be restored here. "
        + "Export the data from that cluster through its API instead"
    case .unknownField(let field):
      "\(field): the snapshot comes from another release, and dropping the field would change its meaning. "
        + "Remove what uses the field there, and take another snapshot"
    case .newerFormat(let refusal): "\(refusal). Use the release that saved it, or a later one"
    case .inconsistent(let reason): reason
    }
  }
}
