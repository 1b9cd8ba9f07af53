extension GossipPool {
  /// The nodes that were alive when the pool last ran, according to its snapshot file, including this one. Empty after a leave.
  ///
  /// - Throws: `file` if the file cannot be read.
  package static func namesOfNodes(inSnapshot path: String) throws(GossipError) -> Set<String> {
    Set(SerfSnapshot(try SnapshotFile.read(path), rejoinsAfterLeave: false).alive.keys)
  }
}
