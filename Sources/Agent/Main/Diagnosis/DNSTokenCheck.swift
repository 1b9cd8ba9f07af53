import ProconsulKernel
import Logging
import Model
import ProconsulAuthorization
import ProconsulTelemetry
import Synchronization

/// Notices that DNS is asked for services while its token can find none. Such answers look as if the service did not exist, and the
/// servers do not tell the anonymous token that they have left something out.
final class DNSTokenCheck: Sendable {
  static let remedy =
    "Create a token with `consul acl token create -templated-policy=builtin/dns`, and run `consul acl set-agent-token dns TOKEN`."
  private static let interval = Duration.seconds(60)

  private let resolver: any AuthorizerResolver
  private let credentials: AgentCredentials
  private let node: String
  private let scope: Scope
  /// Nil until a lookup has found nothing. An agent whose DNS nobody uses needs no token for it.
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

  /// Nil if the token can find some service, or DNS has not been asked.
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
        // Whoever may read any service may read some intention.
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
