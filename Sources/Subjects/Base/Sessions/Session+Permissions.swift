package import Model
package import ProconsulAuthorization

extension Session {
  /// The permissions that the session's holder needs to create it again. `consul lock` first asks the agent for its
  /// name.
  var ownPermissions: [Permission] { [.sessionWrite(node), .agentRead(node)] }

  /// The permissions that the holder of a lock needs to acquire it again. While it holds the lock, it only reads the
  /// key.
  package func permissions(toLock key: KVEntry) -> [Permission] {
    ownPermissions + [.keyWrite(key.key)]
  }
}
