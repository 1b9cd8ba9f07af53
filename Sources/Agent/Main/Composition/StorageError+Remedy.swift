import ProconsulRaft

extension StorageError {
  /// The error with advice for the operator.
  var advice: String {
    switch self {
    case .inUse: "\(self). Stop that agent first, or use another `data_dir`"
    case .corrupt, .gap, .noUsableSnapshot:
      """
      \(self). Move the directory raft and the file node-id out of the data directory and restart the agent: it joins as a new \
      server and replicates the state from the others. If there are none, use `consul snapshot restore`
      """
    case .newerFormat: "\(self). Start the release that wrote it, or a newer one"
    case .full: "\(self). Free some space and restart the agent; no data is lost"
    case .disk, .noSegment, .foreign, .failedBefore, .missing: description
    }
  }
}
