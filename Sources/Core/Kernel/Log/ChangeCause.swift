import ProconsulStore

/// Why a key, the catalog, a config entry or a policy changes.
package enum ChangeCause: String, Sendable, CaseIterable {
  case write, rollback
  /// The end of the key's TTL.
  case ttl
  /// The end of the session that held the key.
  case session
  /// An agent syncs its node, after a local registration or a check result.
  case agent
  /// The leader reconciles a node with its gossip status.
  case gossip
  /// An operator starts or ends central maintenance.
  case maintenance
  /// A secondary datacenter copies a config entry from the primary.
  case replication
}

extension CommandAuthor {
  package init(_ cause: ChangeCause, accessorID: String = "") {
    self.init()
    if cause != .write { self.cause = cause.rawValue }
    self.accessorID = accessorID
  }

  /// The author, encoded for a command's `Token` field. No release of Consul or Proconsul needs that field to apply the
  /// command (wire/raft.md, "The author of a command").
  package var logged: String {
    if self == CommandAuthor() { return "" }
    return "\(cause.isEmpty ? ChangeCause.write.rawValue : cause):\(accessorID)"
  }

  /// Parses `logged`. Returns nil for any other text, such as the secret that Consul's leaders write to that field.
  package init?(logged text: String) {
    guard let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")),
      let cause = ChangeCause(rawValue: String(text[..<colon]))
    else { return nil }
    self.init(cause, accessorID: String(text[text.utf8.index(after: colon)...]))
  }
}

extension WriteContext {
  /// The caller, as the author of a command.
  package func author(_ cause: ChangeCause = .write) throws(ServerError) -> CommandAuthor {
    CommandAuthor(cause, accessorID: try reader()?.accessorID ?? "")
  }
}
