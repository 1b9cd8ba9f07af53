import Model

extension ACLPolicy {
  /// Identifies the rules, for caches. After a restore, other rules may have the same id and index.
  var version: String { "\(id)@\(modifyIndex)#\(rules.hashValue)" }
}
