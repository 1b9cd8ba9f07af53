package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The local checks that do not pass, each with the instances that it affects. The cost grows with their number, not with
/// the size of the catalog.
package struct HealthProblems: LastGoodQuery, PlainQuery, IndexedQuery, NamespacedQuery {
  package typealias Reply = [HealthProblem]
  package static let method = "Health.Problems"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[HealthProblem]> {
    let tables = state.tables
    func failing(in tables: Tables) -> [Row<HealthCheck>] {
      Array(tables.checks.index(Schemas.CheckIndex.status).values(prefix: .of("", closed: true)))
    }
    let ofNodes =
      state.scope.isDefaultNamespace
      ? []
      : failing(in: tables.in(state.scope.defaultNamespace)).filter {
        $0.value.serviceID.isEmpty && tables.isPresent(on: $0.value.nodeKey)
      }
    let index = [IndexName.checks, IndexName.services].map { tables.index(of: IndexName.of("", $0)) }.max() ?? 0
    let problems = (ofNodes + failing(in: tables)).map { HealthProblem($0, in: tables) }
    return state.followingNodes(
      QueryResult(index: index, value: problems, watch: [.checks(peer: ""), .services(peer: "")]))
  }

  /// A node's check appears once, with the instances of all namespaces.
  package static func joined(_ parts: [[HealthProblem]]) -> [HealthProblem]? {
    var problems: [HealthProblem] = []
    var places: [ObjectIdentifier: Int] = [:]
    for problem in parts.joined() {
      if let place = places[ObjectIdentifier(problem.check)] {
        problems[place].instances += problem.instances
      } else {
        places[ObjectIdentifier(problem.check)] = problems.count
        problems.append(problem)
      }
    }
    return problems
  }

  package func limit(_ reply: inout [HealthProblem], to reader: Reader) -> Bool {
    func size() -> Int { reply.reduce(reply.count) { $0 + $1.instances.count } }
    let before = size()
    reply.removeAll { !$0.check.value.isVisible(to: reader) }
    for place in reply.indices { reply[place].instances.removeAll { !reader.allows(.serviceRead($0.service)) } }
    return size() < before
  }

  package typealias Value = [HealthProblem]
  package typealias Response = IndexedReply<Self>
  package static let schema = describe("IndexedHealthProblems", "Problems", .neverNil)
}

/// A check that does not pass.
package struct HealthProblem: Record {
  package var check = Row(HealthCheck())
  /// When it got its status; nil if the server does not know.
  package var since: Timestamp?
  /// All instances of the node for a node's check. A sidecar counts as the instance that it stands for.
  package var instances: [AffectedInstance] = []

  package init() {}

  init(_ row: Row<HealthCheck>, in tables: Tables) {
    check = row
    since = tables.in(row.value.scope).failureTime(of: row.value)
    let node = row.value.nodeKey
    let address = tables.nodes[node.bytes]?.node.value.address ?? ""
    if let entry = tables.services[node.bytes(of: row.value.serviceID)] {
      instances = [AffectedInstance(entry.service.value, nodeAddress: address)]
    } else {
      instances = tables.services.rows.values(prefix: node.prefix).map(\.service.value).filter { !$0.isSidecar }
        .map { AffectedInstance($0, nodeAddress: address) }
    }
  }

  package static let schema = Schema<HealthProblem>("HealthProblem") {
    $0.field("Check", \.check)
    $0.field("Since", \.since, .omitEmpty)
    $0.field("Instances", \.instances, .neverNil)
  }
}

/// An instance that a failing check takes out of service.
package struct AffectedInstance: Record {
  package var id = ""
  package var service = ""
  /// Where the checked program listens, which may be the sidecar.
  package var address = ""
  package var port = 0
  package var scope = Scope.default

  package init() {}

  init(_ instance: NodeService, nodeAddress: String) {
    id = instance.isSidecar ? instance.proxy.value.destinationServiceID : instance.id
    service = instance.isSidecar ? instance.proxy.value.destinationServiceName : instance.service
    address = instance.address.isEmpty ? nodeAddress : instance.address
    port = instance.defaultPort
    scope = instance.scope
  }

  package static let schema = Schema<AffectedInstance>("AffectedInstance") {
    $0.field("ID", \.id)
    $0.field("Service", \.service)
    $0.field("Address", \.address)
    $0.field("Port", \.port)
    $0.scope(\.scope)
  }
}

extension NodeService {
  fileprivate var isSidecar: Bool { kind == ServiceKind.connectProxy && !proxy.value.destinationServiceID.isEmpty }
}
