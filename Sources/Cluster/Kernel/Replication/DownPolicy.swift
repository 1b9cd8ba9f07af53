/// What tokens may do while no server can be asked (`acl.down_policy`).
package enum DownPolicy: String, Sendable {
  case allow
  case deny
  /// What is remembered, however old; nothing beyond that.
  case extendCache = "extend-cache"
  /// The same, and who asks never waits for a token that is remembered: it is fetched anew behind their back.
  case asyncCache = "async-cache"
}
