import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulStore

/// The proxies of a datacenter with one version of its config entries. Answers their queries from the state, each
/// query once. Other datacenters do not answer.
final class MeshVersion: ProxyInputs {
  private struct Question<Query: Hashable>: Hashable {
    let query: Query
    let scope: Scope
  }

  let state: StateSnapshot
  let context: WriteContext
  let reader: Reader?
  /// The services of the discovery chains so far, by the names that filter chains and virtual hosts give them.
  private(set) var upstreams: [String: ServiceName] = [:]
  /// The subsets of their targets, by SNI.
  private(set) var subsets: [String: String] = [:]
  /// The destinations so far, by the SNI, the identities and the endpoints of their clusters.
  var destinations: [ClusterKey: Destination] = [:]
  /// For each terminating gateway so far, the SNIs that lead to a healthy instance.
  var servedNames: [ServiceName: Set<String>] = [:]
  private var answers: [AnyHashable: Any] = [:]

  init(_ state: StateSnapshot, _ context: WriteContext, reader: Reader?) {
    self.state = state
    self.context = context
    self.reader = reader
  }

  var allowsByDefault: Bool { context.components[DefaultIntention.self]?.allows ?? false }

  func snapshot(of service: NodeService) -> ProxySnapshot {
    var registration = ProxyRegistration(
      node: Node(), service: service, datacenter: context.datacenter, allowsByDefault: allowsByDefault)
    registration.hasTenancy = context.hasTenancy
    var inputs = self
    return .make(for: registration, from: &inputs)
  }

  func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool)
    -> Query.Reply?
  {
    guard datacenter.isEmpty else { return nil }
    // Transparent sidecars would each repeat the upstreams of the whole mesh, so the caller `*` stands in for them.
    if let query = query as? any UpstreamQuery {
      let all = (query.service == anyService ? state.in(scope).scopes : []).flatMap { scope in
        query.candidates(in: state.in(scope), among: nil).value.map { ServiceName($0, in: scope) }
      }
      return all as? Query.Reply
    }
    let question = AnyHashable(Question(query: query, scope: scope))
    if let known = answers[question] as? [Query.Reply] { return known.first }
    let server = ServerContext(datacenter: context.datacenter, components: context.components)
    let reply = try? query.with(server).answer(state, in: scope, for: nil).result.value
    answers[question] = reply.map { [$0] } ?? []
    if case .success(let chain)? = reply as? DiscoveryChainGet.Reply {
      upstreams["upstream.\(TargetAddress(service: chain.service, datacenter: chain.datacenter).id)"] = chain.service
      upstreams[chain.service.label] = chain.service
      for target in chain.targets.values { subsets[target.sni] = target.serviceSubset }
    }
    return reply
  }

  func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate? { IssuedCertificate() }
}
