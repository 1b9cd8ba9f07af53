package import ProconsulAuthorization
import ProconsulRaft
package import ProconsulStore

/// What a server needs to answer from its own state, which may lag behind the leader's.
package protocol LocalReplica: AnyObject, Sendable {
  var store: StateStore { get }
  /// Nil without ACLs.
  var access: (any AuthorizerResolver)? { get }
  var answersStaleReads: Bool { get }
  var appliedIndex: UInt64 { get }
  var catchUp: CatchUp { get }
}

extension LocalReplica {
  /// Waits for an index that a caller has seen at another server, so that the caller never receives older data from
  /// this server. Even a leader may be behind, since followers can apply an entry first.
  ///
  /// - Parameter done: runs on any thread, with false if this server is still behind. An index beyond the leader's log
  ///   is from another cluster, and counts as reached.
  package func whenCurrent(with index: UInt64, _ done: @escaping @Sendable (Bool) -> Void) {
    if index <= appliedIndex { return done(true) }
    catchUp.run { [self] leadersLastIndex in done(index <= appliedIndex || index > leadersLastIndex ?? .max) }
  }
}

extension ServerNode: LocalReplica {
  package var appliedIndex: UInt64 { raft.appliedIndex }
}
