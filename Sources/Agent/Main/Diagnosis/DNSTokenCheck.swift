import ProconsulKernel
import Logging
import Model
import ProconsulAuthorization
import ProconsulTelemetry
import Synchronization

/// Detects that DNS receives service queries while its token cannot read any service. The responses then look as if the
/// service did not exist, and the servers do not tell the anonymous token that they have filtered the results.
final class DNSTokenCheck: Sendable {
  static let remedy =
    "Create a token with `consul acl token create -templated-policy=builtin/dns`, and run `consul acl set-agent-token dns TOKEN`."
  private static let interval = Duration.seconds(60)

  private let resolver: any AuthorizerResolver
  private let credentials: AgentCredentials
  private let node: String
  private let scope: Scope
  /// When the token was last checked; nil until a lookup has found nothing. An agent whose DNS is unused needs no DNS
  /// token.
  private let checkedAt = Mutex<ContinuousClock.Instant?>(nil)

  init(_ resolver: any AuthorizerResolver, _ credentials: AgentCredentials, node: String, in scope: Scope) {
    self.resolver = resolver
    self.credentials = credentials
    self.node = node
    self.scope = scope
  }

  func foundNothing() {
    let isDue = checkedAt.withLock { last in
      if let last, last.duration(to: .now) < Self.interval { return false }
      last = .now
      return true
    }
    guard isDue else { return }
    Task {
      guard let problem = await currentProblem else { return }
      LogOutput.logger("agent.dns").warning(
        "DNS lookups blocked by ACLs", metadata: ["reason": "\(problem)", "remedy": "\(Self.remedy)"])
    }
  }

  /// The problem with the token; nil if it can find some service, or if DNS has not been queried.
  var currentProblem: String? {
    get async {
      guard checkedAt.withLock({ $0 != nil }) else { return nil }
      let token = credentials.dns
      if !resolver.knows(token) {
        await withCheckedContinuation { continuation in resolver.find(token) { continuation.resume() } }
      }
      let holder = token.isEmpty ? "it has no token, and the anonymous token" : "its token"
      do throws(AccessControlError) {
        let own = try resolver.authorizer(for: token)
        let permissions = own.in(own.ownScope.isDefault ? scope : own.ownScope)
        // A token that can read any service can also read some intention.
        let readsServices = [.intentionRead("*"), .serviceRead("consul")].contains(where: permissions.wouldAllow)
        if !readsServices { return "\(holder) is not allowed to read any service" }
        return permissions.reachesPartition || permissions.wouldAllow(.nodeRead(node))
          ? nil : "\(holder) is not allowed to read any node"
      } catch {
        return error == .unavailable ? nil : "\(holder) does not exist"
      }
    }
  }
}
