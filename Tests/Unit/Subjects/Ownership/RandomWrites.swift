import Basics
import Model
import ProconsulAuthorization

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Random policies, and random changes of everything that has an owner. Few names, in several spellings, so that changes meet.
struct RandomWrites {
  private var generator: SeededRandom
  /// By the ids that the state gives them.
  private var state = StateSnapshot()

  init(seed: UInt64) { generator = SeededRandom(seed: seed) }

  private static let names = ["a", "A", "b", "B"]
  private static let nodes = ["n1", "N1", "n2", "N2"]
  private static let ids = ["", "", "11111111-2222-3333-4444-555555555555", "aaaaaaaa-2222-3333-4444-555555555555"]
  private static let keys = ["k", "K", "k/a", "k/b"]

  private mutating func chance(_ share: Double) -> Bool { Double.random(in: 0..<1, using: &generator) < share }

  private mutating func pick<Value>(_ values: [Value]) -> Value {
    values[Int.random(in: 0..<values.count, using: &generator)]
  }

  // MARK: tokens

  /// Rules, and what their author means by them.
  mutating func policy() -> (rules: CompiledRules, owner: Ownership) {
    var owner = Ownership()
    owner.fallback = chance(0.2) ? .allow : .deny
    var rules: [Rule] = []
    let kinds: [(RuleResource, [String])] = [
      (.node, Self.nodes), (.service, Self.names), (.session, Self.nodes), (.query, Self.names),
      (.key, Self.keys),
    ]
    for (resource, names) in kinds {
      if chance(0.6) { rules.append(rule(resource, "", isPrefix: true, &owner)) }
      var known: Set<String> = []
      for _ in 0..<2 {
        let name = pick(names)
        guard known.insert(resource == .key ? name : name.lowercased()).inserted else { continue }
        rules.append(rule(resource, name, isPrefix: false, &owner))
      }
    }
    if chance(0.5) {
      owner.isOperator = chance(0.5)
      rules.append(Rule(.operator, owner.isOperator ? .write : .read))
    } else {
      owner.isOperator = owner.fallback == .allow
    }
    return (CompiledRules([PolicySource(id: "", name: "", rules: rules)], fallback: owner.fallback), owner)
  }

  private mutating func rule(_ resource: RuleResource, _ name: String, isPrefix: Bool, _ owner: inout Ownership) -> Rule
  {
    var rule = Rule(resource, pick([.deny, .read, .write, .write]))
    (rule.name, rule.isPrefix) = (name, isPrefix)
    if resource == .service, chance(0.5) { rule.intentions = pick([.deny, .read, .write]) }
    func note(_ resource: RuleResource, _ level: AccessLevel) {
      if isPrefix {
        owner.rest[resource] = level
      } else {
        owner.named[resource, default: [:]][resource == .key ? name : name.lowercased()] = level
      }
    }
    note(resource, rule.level)
    if resource == .service { note(.intention, rule.intentions ?? .read) }
    return rule
  }

  // MARK: changes

  /// Tries one change of `state`.
  mutating func change(_ world: World, _ access: World.Access) {
    state = world.store.current
    switch Int.random(in: 0..<12, using: &generator) {
    case 0...2: world.write(CatalogRegister(registration()), access)
    case 3: world.write(CatalogDeregister(removal()), access)
    case 4, 5: world.write(TxnApply((0..<Int.random(in: 1..<4, using: &generator)).map { _ in operation() }), access)
    case 6: world.write(KVApply(pick(KVOp.allCases), entry()), access)
    case 7: world.write(SessionCreate(session()), access)
    case 8: world.write(SessionDestroy(id: anySession()), access)
    case 9:
      let query = query()
      world.write(PreparedQueryApply(query.id.isEmpty ? .create : pick([.update, .delete]), query), access)
    case 10: configEntry(world, access)
    default:
      var intention = Intention()
      (intention.sourceName, intention.destinationName) = (pick(Self.names), pick(Self.names + ["*"]))
      intention.action = pick([Intention.allow, Intention.deny])
      world.write(IntentionApply(pick([.upsert, .upsert, .delete]), intention), access)
    }
  }

  private mutating func configEntry(_ world: World, _ access: World.Access) {
    let name = pick(Self.names)
    switch Int.random(in: 0..<5, using: &generator) {
    case 0: world.write(ConfigEntryDelete(pick([.serviceDefaults, .serviceIntentions]), name), access)
    case 1:
      if chance(0.5) {
        world.write(ConfigEntryDelete(.mesh, "mesh"), access)
      } else {
        world.write(ConfigEntryApply(ConfigEntry(MeshDefaults())), access)
      }
    case 2:
      var policy = ACLPolicy()
      policy.name = Identifier.random()
      world.write(PolicySet(policy), access)
    case 3:
      var intentions = ServiceIntentions(name: name)
      var source = SourceIntention()
      (source.name, source.action) = (pick(Self.names), pick([Intention.allow, Intention.deny]))
      intentions.sources = [source]
      world.write(ConfigEntryApply(ConfigEntry(intentions)), access)
    default:
      var defaults = ServiceDefaults(name: name)
      defaults.externalSNI = pick(Self.names)
      world.write(ConfigEntryApply(ConfigEntry(defaults)), access)
    }
  }

  // MARK: the catalog

  private mutating func service() -> NodeService {
    var service = NodeService()
    (service.id, service.service) = (pick(["x", "X", "y"]), pick(Self.names))
    service.port = Int.random(in: 1..<4, using: &generator)
    if chance(0.3) {
      service.kind = ServiceKind.connectProxy
      service.proxy.value.destinationServiceName = pick(Self.names)
    }
    return service
  }

  private mutating func check(node: String) -> HealthCheck {
    var check = HealthCheck()
    (check.node, check.checkID) = (node, pick(["c", "C", "d", CheckID.serfHealth]))
    check.serviceID = pick(["", "x", "X", "y"])
    check.serviceName = pick([""] + Self.names)
    check.status = pick(["passing", "critical"])
    return check
  }

  private mutating func registration() -> RegisterRequest {
    var request = RegisterRequest()
    (request.id, request.node, request.address) = (pick(Self.ids), pick(Self.nodes), pick(["10.0.0.1", "10.0.0.2"]))
    request.skipNodeUpdate = chance(0.3)
    // As an agent does it, which knows its node.
    if chance(0.5), let node = state.node(named: request.node)?.value {
      (request.id, request.address) = (node.id, node.address)
    }
    if chance(0.5) { request.service = service() }
    let node = request.node
    request.checks = (0..<Int.random(in: 0..<3, using: &generator)).map { _ in check(node: node) }
    return request
  }

  private mutating func removal() -> DeregisterRequest {
    var request = DeregisterRequest()
    request.node = pick(Self.nodes)
    if chance(0.4) { request.serviceID = pick(["x", "X", "y"]) }
    if chance(0.4) { request.checkID = pick(["c", "C", "d"]) }
    return request
  }

  private mutating func operation() -> TxnOp {
    var op = TxnOp()
    let verb = pick([CatalogVerb.set, .set, .delete])
    switch Int.random(in: 0..<5, using: &generator) {
    case 0:
      var node = Node()
      (node.id, node.node, node.address) = (pick(Self.ids), pick(Self.nodes), "10.0.0.3")
      var inner = TxnNodeOp()
      (inner.verb, inner.node) = (verb.rawValue, node)
      op.node = Boxed(inner)
    case 1: op.service = Boxed(TxnServiceOp(verb, node: pick(Self.nodes), service()))
    case 2: op.check = Boxed(TxnCheckOp(verb, check(node: pick(Self.nodes))))
    case 3:
      var session = TxnSessionOp()
      (session.verb, session.session.id) = ("delete", anySession())
      op.session = Boxed(session)
    default:
      var kv = TxnKVOp()
      (kv.verb, kv.dirEnt) = (pick([KVVerb.set, .delete, .deleteTree, .lock, .unlock]).rawValue, entry())
      op.kv = kv
    }
    return op
  }

  // MARK: the rest

  private mutating func anySession() -> String { pick(state.sessions().value.map(\.value.id) + [""]) }

  private mutating func entry() -> KVEntry {
    var entry = KVEntry()
    entry.key = pick(Self.keys)
    entry.flags = UInt64.random(in: 0..<3, using: &generator)
    entry.session = anySession()
    return entry
  }

  private mutating func session() -> Session {
    var session = Session()
    session.node = pick(Self.nodes)
    session.behavior = pick([SessionBehavior.release, SessionBehavior.delete])
    if chance(0.5) { session.nodeChecks = [pick(["c", "d"])] }
    return session
  }

  private mutating func query() -> PreparedQuery {
    var query = PreparedQuery()
    query.id = pick(state.preparedQueries().value.map(\.value.id) + ["", ""])
    query.name = pick(Self.names)
    query.service.service = pick(Self.names)
    if chance(0.3) { query.session = anySession() }
    return query
  }
}
