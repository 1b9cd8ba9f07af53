/// On whose behalf a command changes the state, and why.
package struct CommandAuthor: Sendable, Equatable {
  /// The raw value of a `ChangeCause`; "" for an ordinary write.
  package var cause = ""
  /// The accessor ID of the request's token; "" without ACLs, and for the leader's own commands.
  package var accessorID = ""

  package init() {}
}
