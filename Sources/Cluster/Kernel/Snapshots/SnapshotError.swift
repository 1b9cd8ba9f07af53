import Model

/// Why a snapshot could not be read.
package enum SnapshotError: Error, Equatable, CustomStringConvertible {
  case malformed(offset: Int, MessagePackError)
  /// The stream ends within a record.
  case truncated(offset: Int)
  case unknownRecord(type: UInt8)
  case enterpriseRecord(type: UInt8)
  case unknownField(UnknownField)
  /// An object refers to a missing one.
  case inconsistent(String)

  package var description: String {
    switch self {
    case .malformed(let offset, let error): "snapshot record at byte \(offset) does not decode: \(error)"
    case .truncated(let offset): "snapshot ends within the record at byte \(offset)"
    case .unknownRecord(let type): "Unrecognized msg type \(type)"
    case .enterpriseRecord(let type):
      "msg type <\(type)> is a Consul Enterprise log entry. Consul OSS cannot restore it"
    case .unknownField(let field):
      "\(field): the snapshot is of another release, and would mean something else without it. "
        + "Remove what uses the field there, and take another snapshot"
    case .inconsistent(let reason): reason
    }
  }
}
