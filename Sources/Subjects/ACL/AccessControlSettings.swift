package import Model
package import ProconsulAuthorization
package import ProconsulKernel

/// A server's ACL configuration.
package struct AccessControlSettings: Sendable {
  package var nodeName: String
  /// The default policy, which applies when no rule matches.
  package var fallback = CompiledRules.Fallback.deny
  /// As configured; reported in responses about tokens.
  package var downPolicy = "extend-cache"
  /// The secret of the management token to create in a new cluster; empty for none.
  package var initialManagement = Secret()
  /// The directory of the bootstrap reset file; nil if there is none.
  package var dataDirectory: String?
  /// The minimum TTL of a token.
  package var minimumTokenTTL = GoDuration.minutes(1)

  /// The source of policies, roles and global tokens; nil in the primary datacenter itself.
  package var primary: PrimaryDatacenter?

  /// Whether listing keys requires the `list` access level.
  package var listsKeysByPolicy = false
  /// Whether denials are only logged, not enforced.
  package var isDryRun = false
  package var usage: UsageJournal?

  package init(nodeName: String) { self.nodeName = nodeName }
}

extension WriteContext {
  /// The minimum TTL of a token.
  var minimumTokenTTL: GoDuration { components[AccessControlSettings.self]?.minimumTokenTTL ?? .minutes(1) }
  /// The location of the bootstrap reset file.
  var dataDirectory: String? { components[AccessControlSettings.self]?.dataDirectory }

  /// Talks to identity providers; nil on servers without ACLs.
  var logins: LoginService? {
    get { components[LoginService.self] }
    set { components[LoginService.self] = newValue }
  }
}
