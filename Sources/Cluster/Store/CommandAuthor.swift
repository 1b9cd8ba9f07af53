/// On whose behalf a command changes the state.
package struct CommandAuthor: Sendable, Equatable {
  package enum Cause: String, Sendable, CaseIterable {
    case write, rollback
    /// The end of a key's TTL.
    case ttl
    /// The end of the session that held a key.
    case session
  }

  package var cause: Cause
  /// Of the request's token; "" without ACLs, and for what the leader does by itself.
  package var accessorID: String

  package init(_ cause: Cause = .write, accessorID: String = "") {
    self.cause = cause
    self.accessorID = accessorID
  }

  /// The author for the `Token` field of a command, which no release of Consul or Proconsul needs to apply it (wire/raft.md,
  /// "The author of a command").
  package var logged: String { self == CommandAuthor() ? "" : "\(cause.rawValue):\(accessorID)" }

  /// Nil for any other text, such as the secret that Consul's leaders log there.
  package init?(logged text: String) {
    guard let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")), let cause = Cause(rawValue: String(text[..<colon]))
    else { return nil }
    self.init(cause, accessorID: String(text[text.utf8.index(after: colon)...]))
  }
}
