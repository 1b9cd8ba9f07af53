/// On whose behalf a command changes the state, and why.
package struct CommandAuthor: Sendable, Equatable {
  /// "" for an ordinary write.
  package var cause = ""
  /// Of the request's token; "" without ACLs, and for what the leader does by itself.
  package var accessorID = ""

  package init() {}
}
