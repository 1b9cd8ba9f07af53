/// Storage for the current term and vote.
package protocol TermStorage: AnyObject, Sendable {
  /// The last stored state; nil on a new server.
  func load() throws(StorageError) -> HardState?
  /// Durable on return. If it throws, `load` returns either the previous or this state, and the call may be retried.
  func store(_ state: HardState) throws(StorageError)
}
