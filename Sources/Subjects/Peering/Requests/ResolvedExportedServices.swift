package import Model
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// An exported service and who may use it.
package struct ResolvedExportedService: Record, ProtobufMessage {
  package var service = ""
  package var scope = Scope.default
  package var consumers = Consumers()

  package struct Consumers: Record, ProtobufMessage {
    /// In byte order.
    package var peers: [String] = []
    package var partitions: [String] = []

    package init() {}

    package static let schema = Schema<Consumers>("pbconfigentry.Consumers") {
      $0.field("Peers", \.peers, .omitEmpty, number: 1)
      $0.field("Partitions", \.partitions, [.omitEmpty, .omitEmptyOnWire], number: 2)
    }
    package static let layout = schema.message
  }

  package init() {}

  package static let schema = Schema<ResolvedExportedService>("api.ResolvedExportedService") {
    $0.field("Service", \.service, number: 1)
    $0.scope(\.scope)
    $0.field("Consumers", \.consumers, number: 3)
  }
  package static let layout = schema.message
}

/// The exported services: those named in the config entry, with the wildcard expanded to the catalog's services.
package struct ResolvedExportedServices: PartitionedQuery, PlainQuery {
  package static let method = "ConfigEntry.ResolvedExportedServices"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ResolvedExportedService]> {
    var result = QueryResult<[ResolvedExportedService]>(index: 0, value: [], watch: [])
    var peers: [ServiceName: Set<String>] = [:]
    var partitions: [ServiceName: Set<String>] = [:]
    for export in result.follow(state.exportRules) {
      if export.peers.isEmpty, export.partitions.isEmpty { continue }
      for name in result.follow(state.services(matching: export.service)) {
        peers[name, default: []].formUnion(export.peers)
        partitions[name, default: []].formUnion(export.partitions)
      }
    }
    let names = Set(peers.keys).union(partitions.keys).filter { $0.name != StateSnapshot.serverService }
    result.value = names.sorted { $0.precedes($1) }.map { name in
      var shared = ResolvedExportedService()
      shared.service = name.name
      shared.scope = name.scope
      shared.consumers.peers = peers[name, default: []].sorted(by: bytewiseLess)
      shared.consumers.partitions = partitions[name, default: []].sorted(by: bytewiseLess)
      return shared
    }
    return result
  }

  package func permission(_ reader: Reader) -> Permission? { .meshRead }
  package func limit(_ reply: inout [ResolvedExportedService], to reader: Reader) -> Bool { false }

  package typealias Response = IndexedReply<ResolvedExportedServicesContent>
}

package enum ResolvedExportedServicesContent: FilteredContent {
  package typealias Element = ResolvedExportedService
  package typealias Root = ResolvedExportedService
  package static let schema = describe("SharedServicesResponse", "Services")
}

extension StateSnapshot {
  /// The service itself or, for a wildcard, the matching services in the catalog.
  func services(matching pattern: ServiceName) -> QueryResult<[ServiceName]> {
    guard pattern.name == anyService else { return QueryResult(index: 0, value: [pattern], watch: []) }
    var result = read(inEach: pattern.scope.isAllNamespaces ? scopes : [pattern.scope]) { state in
      state.serviceNames(kind: ServiceKind.typical).map { $0.map { ServiceName($0, in: state.scope) } }
    }
    if pattern.scope.isAllNamespaces { result.watch.append(.namespaces) }
    return result
  }
}
