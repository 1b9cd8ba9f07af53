import ProconsulRaft
import ProconsulServer

extension StorageError {
  /// The error with advice for the operator.
  var advice: String {
    switch self {
    case .inUse: "\(self). Stop that agent first, or use another `data_dir`"
    case .lost: "\(self). \(ServerNode.lostLogRemedy)"
    case .corrupt, .gap: "\(self). Start the agent again: it then repairs the damage"
    case .newerFormat: "\(self). Start the release that wrote it, or a newer one"
    case .full: "\(self). Free some space and restart the agent; no data is lost"
    case .disk, .noSegment, .foreign, .failedBefore, .missing: description
    }
  }
}
