/// What tokens may do while they cannot be resolved (`acl.down_policy`).
package enum DownPolicy: String, Sendable {
  case allow
  case deny
  /// Cached permissions stay valid regardless of their age; other tokens are denied.
  case extendCache = "extend-cache"
  /// The same, and a request never waits for a cached token, which is refreshed in the background.
  case asyncCache = "async-cache"
}
