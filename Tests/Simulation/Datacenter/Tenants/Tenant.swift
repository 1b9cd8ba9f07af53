import Model
@testable import ProconsulACL
@testable import ProconsulBaseSubjects
import ProconsulSubjectTestSupport

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// A token whose policy allows some of the nodes, and the keys with their names. An operator keeps changing both.
final class Tenant: SimulatedClient {
  static let service = "web"
  static let nodes = ["n1", "n2", "n3"]

  let number: Int
  let secret: String
  private let id: String
  /// The index of the last change that the operator knows to be done.
  private var acknowledged: LogIndex = 0

  init(number: Int) {
    self.number = number
    id = "00000000-0000-0000-0000-0000000001\(number + 10)"
    secret = "00000000-0000-0000-0000-0000000002\(number + 10)"
  }

  // MARK: The model

  /// Nil without a token. It goes by the description of the policy, so that no authorizer has a part in it.
  func allowedNodes(in state: StateSnapshot) -> [String]? {
    guard state.aclToken(accessor: id).value != nil else { return nil }
    return state.aclPolicy(id: id).value?.value.description.split(separator: " ").map(String.init) ?? []
  }

  func expires(in state: StateSnapshot) -> Bool { state.aclToken(accessor: id).value?.expirationTime != nil }

  /// The instances of one state with the permissions of another.
  func view(of state: StateSnapshot, permissions: StateSnapshot) -> [String]? {
    allowedNodes(in: permissions).map { allowed in
      Self.lines(
        HealthServiceNodes(service: Self.service).evaluate(state).value.filter { allowed.contains($0.node.value.node) })
    }
  }

  static func lines(_ instances: some Sequence<ServiceInstance>) -> [String] {
    instances.map { "\($0.node.value.node)/\($0.service.value.id):\($0.service.value.port)" }.sorted()
  }

  /// Checks that instances are those at the position that came with them.
  func check(_ instances: some Sequence<ServiceInstance>, at position: ReadPosition, _ simulation: DatacenterSimulation)
  {
    simulation.oversight.views += 1
    let timeline = simulation.timeline
    timeline.advance()
    let (state, permissions) = (timeline[position.index], timeline[position.accessIndex])
    let expected = view(of: state, permissions: permissions)
    if Self.lines(instances) != expected {
      simulation.report("a tenant sees \(Self.lines(instances)) at \(position), instead of \(expected ?? ["a denial"])")
    }
    // A server that applies several entries at once does not notice a token that is deleted and created again.
    let later = timeline.states[Int(position.index)...].lazy.compactMap(allowedNodes)
    if !later.contains(where: { allowed in instances.allSatisfy { allowed.contains($0.node.value.node) } }),
      position.index > position.accessIndex
    {
      simulation.report("a tenant sees \(Self.lines(instances)) at \(position), when it had lost the permission")
    }
  }

  /// - Parameter instances: nil after a denial.
  func disagreement(
    of watcher: String, seeing instances: [ServiceInstance]?, with state: StateSnapshot,
    _ simulation: DatacenterSimulation
  ) -> String? {
    // The timers for the expiry of tokens do not follow a clock that is set.
    if expires(in: state) { return simulation.wallClocksAgree ? "a token has outlived its TTL" : nil }
    let (seen, expected) = (instances.map(Self.lines), view(of: state, permissions: state))
    return seen == expected
      ? nil : "in the end, \(watcher) has \(seen ?? ["a denial"]), instead of \(expected ?? ["a denial"])"
  }

  // MARK: Requests

  func turn(_ simulation: DatacenterSimulation) {
    let command: AccessControlCommand
    switch Int.random(in: 0..<20, using: &simulation.random) {
    case 0..<6: command = .setPolicies(ACLPolicyBatchSetRequest([anyPolicy(simulation)]))
    case 6..<10: command = .setTokens(anyToken(simulation))
    case 10: command = .deleteTokens(ACLTokenBatchDeleteRequest([id]))
    default: return writeKey(simulation)
    }
    simulation.propose(.accessControl(command)) { [self] outcome in
      if case .answered(let index) = outcome { acknowledged = index }
      simulation.resume(self)
    }
  }

  private func anyPolicy(_ simulation: DatacenterSimulation) -> ACLPolicy {
    let nodes = Self.nodes.filter { _ in Int.random(in: 0..<3, using: &simulation.random) > 0 }
    var policy = ACLPolicy()
    policy.id = id
    policy.name = "tenant-\(number)"
    policy.description = nodes.joined(separator: " ")
    let rules = nodes.map { #"node "\#($0)" { policy = "read" } key "\#($0)" { policy = "write" }"# }
    policy.rules = (rules + [#"service "\#(Self.service)" { policy = "read" }"#]).joined(separator: "\n")
    policy.hash = policy.contentHash
    return policy
  }

  private func anyToken(_ simulation: DatacenterSimulation) -> ACLTokenBatchSetRequest {
    var token = ACLToken()
    token.accessorID = id
    token.secretID = Secret(secret)
    token.policies = [ACLLink(id: id, name: "")]
    if Int.random(in: 0..<4, using: &simulation.random) == 0 {
      token.expirationTime = simulation.wallClocks[0].timestamp.adding(.seconds(1))
    }
    token.hash = token.contentHash
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    return request
  }

  /// A write succeeds only with a permission that the token had since the last change was acknowledged.
  private func writeKey(_ simulation: DatacenterSimulation) {
    var entry = KVEntry()
    entry.key = Self.nodes.randomElement(using: &simulation.random) ?? ""
    simulation.write(KVApply(.set, entry), token: secret) { [self, key = entry.key] outcome in
      let states = simulation.timeline.states[Int(acknowledged)...]
      if case .answered = outcome, !states.contains(where: { allowedNodes(in: $0)?.contains(key) == true }) {
        simulation.report("a tenant has written \(key) without the permission")
      }
      simulation.resume(self)
    }
  }
}

extension DatacenterSimulation {
  /// - Parameter first: the number of the first one.
  func tenantClients(from first: Int, _ cachingAgent: CachingAgent) -> [any SimulatedClient] {
    var clients: [any SimulatedClient] = [cachingAgent]
    var next: Int { first + clients.count }
    for node in Tenant.nodes {
      let agent = SyncingAgent(self)
      for id in ["a", "b"] { clients.append(InstanceOwner(number: next, id, on: node, agent, self)) }
    }
    for _ in 0..<2 {
      let tenant = Tenant(number: next)
      clients.append(tenant)
      clients.append(Subscriber(number: next, tenant))
      clients.append(HealthWatcher(number: next, tenant))
      for kind in CacheReader.Kind.allCases { clients.append(cachingAgent.addReader(number: next, kind, tenant)) }
    }
    return clients
  }

  /// A server that can take a request now.
  func anyAwakeServer() -> Server? {
    cluster.running.filter { $0.pausedUntil <= cluster.now }.randomElement(using: &random)
  }
}
