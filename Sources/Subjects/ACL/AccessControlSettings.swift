import Model
import ProconsulAuthorization
import ProconsulKernel

/// What the configuration says of access control on a server.
package struct AccessControlSettings: Sendable {
  package var nodeName: String
  /// What a token without a matching rule may do.
  package var fallback = CompiledRules.Fallback.deny
  /// As the configuration has it; answers about tokens repeat it.
  package var downPolicy = "extend-cache"
  /// The secret of a token that may do everything, to be made in a new cluster; empty for none.
  package var initialManagement = Secret()
  /// Where an operator may put the file that allows another bootstrap; nil for nowhere.
  package var dataDirectory: String?
  /// The shortest time for which a token may be made.
  package var minimumTokenTTL = GoDuration.minutes(1)

  /// Where policies, roles and global tokens come from; nil in the primary datacenter itself.
  package var primary: PrimaryDatacenter?

  /// Whether lists of keys need a right of their own.
  package var listsKeysByPolicy = false
  /// Whether refusals are only noted.
  package var isDryRun = false

  package init(nodeName: String) { self.nodeName = nodeName }
}

extension WriteContext {
  /// The shortest TTL that a token may have.
  var minimumTokenTTL: GoDuration { components[AccessControlSettings.self]?.minimumTokenTTL ?? .minutes(1) }
  /// Where an operator may have put the file that allows another bootstrap.
  var dataDirectory: String? { components[AccessControlSettings.self]?.dataDirectory }

  /// Talks to identity providers; nil on servers without ACLs.
  var logins: LoginService? {
    get { components[LoginService.self] }
    set { components[LoginService.self] = newValue }
  }
}
