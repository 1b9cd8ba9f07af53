import Basics
import Model
import ProconsulCertificates
import ProconsulKernel

/// The leader's regular work on the CA: it creates the first root, keeps the provider's credentials alive, makes sure that the
/// provider still has its key, renews the intermediate, and prunes roots.
struct AuthorityCheck: Sendable {
  struct Outcome {
    var problem: CAProblem?
    /// Whether some of the work has to be tried again.
    var hasFailed = false
    /// The latest time for the next check, from now.
    var next: Duration?
  }

  let change: AuthorityChange
  /// Nil in the primary datacenter.
  let link: PrimaryLink?
  let primaryRoots: CARoots?

  func run() async -> Outcome {
    var outcome = Outcome()
    var canSign = false
    do {
      try await run(&outcome, canSign: &canSign)
    } catch {
      outcome.hasFailed = true
      // A provider's warning may be the cause, such as a root that has changed.
      let cause =
        (error as? CAProviderError) ?? outcome.problem?.error ?? CAProviderError(.other, "\(error)", remedy: remedy)
      outcome.problem = CAProblem(cause, stopsSigning: !canSign)
    }
    return outcome
  }

  private var remedy: String {
    link == nil
      ? "check the CA configuration, and change it with `consul connect ca set-config`"
      : "check the connection to the primary datacenter and acl.tokens.replication"
  }

  private func run(_ outcome: inout Outcome, canSign: inout Bool) async throws {
    let primary = PrimaryAuthority(change: change)
    if change.state.activeCARoot == nil {
      if link == nil { try await primary.makeFirstRoot() } else { try await followPrimary() }
    }
    guard let configuration = change.state.caConfiguration, let root = change.state.activeCARoot else { return }
    canSign = true
    if link == nil { try await primary.prune() }
    // The replication of roots renews a built-in intermediate.
    guard configuration.isExternal else { return }
    canSign = false
    let provider = try change.provider(for: configuration)
    let upkeep = try await provider.maintain(root: link == nil ? root : nil)
    outcome.next = upkeep.next
    outcome.problem = upkeep.warning.map { CAProblem($0, stopsSigning: false) }
    let chain = try await provider.signingChain(under: root)
    let now = WallClock.now().unixSeconds
    canSign = chain.map { $0.certificate.notAfter > now } ?? false
    if link == nil {
      try await primary.renew(chain, of: provider)
    } else if chain?.isDue(at: now, under: root) ?? true {
      try await followPrimary(asks: true)
    }
    guard let current = try change.state.activeCARoot.map(SigningChain.init(recordedIn:)), current.renewalTime > now
    else { return }
    let untilRenewal = Duration.seconds(current.renewalTime - now)
    outcome.next = min(outcome.next ?? untilRenewal, untilRenewal)
  }

  /// - Parameter asks: whether to fetch the roots if none have arrived yet.
  private func followPrimary(asks: Bool = false) async throws {
    guard let link, let roots = asks && primaryRoots == nil ? try await link.roots().value : primaryRoots else {
      return
    }
    try await SecondaryAuthority(change: change, link: link).follow(roots)
  }
}
