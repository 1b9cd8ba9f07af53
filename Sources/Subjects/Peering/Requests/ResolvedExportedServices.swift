package import Model
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// An exported service and the peers that may use it.
package struct ResolvedExportedService: Record, ProtobufMessage {
  package var service = ""
  package var consumers = Consumers()

  package struct Consumers: Record, ProtobufMessage {
    /// In byte order.
    package var peers: [String] = []

    package init() {}

    package static let schema = Schema<Consumers>("pbconfigentry.Consumers") {
      $0.field("Peers", \.peers, .omitEmpty, number: 1)
    }
    package static let layout = schema.message
  }

  package init() {}

  package static let schema = Schema<ResolvedExportedService>("api.ResolvedExportedService") {
    $0.field("Service", \.service, number: 1)
    $0.field("Consumers", \.consumers, number: 3)
  }
  package static let layout = schema.message
}

/// The exported services: those named in the config entry, with the wildcard expanded to the catalog's services.
package struct ResolvedExportedServices: PlainQuery {
  package static let method = "ConfigEntry.ResolvedExportedServices"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ResolvedExportedService]> {
    var result = QueryResult<[ResolvedExportedService]>(
      index: state.configEntryIndex, value: [], watch: [.configEntries(.exportedServices)])
    var peers: [String: Set<String>] = [:]
    for exported in state.entries(ExportedServices.self).flatMap(\.services) {
      let consumers = exported.consumers.map(\.peer).filter { !$0.isEmpty }
      guard exported.name == anyService else {
        peers[exported.name, default: []].formUnion(consumers)
        continue
      }
      let catalog = state.serviceNames(kind: ServiceKind.typical)
      result.index = max(result.index, catalog.index)
      result.watch += catalog.watch
      for name in catalog.value { peers[name, default: []].formUnion(consumers) }
    }
    peers[StateSnapshot.serverService] = nil
    result.value = peers.filter { !$0.value.isEmpty }.sorted { bytewiseLess($0.key, $1.key) }.map { name, consumers in
      var shared = ResolvedExportedService()
      shared.service = name
      shared.consumers.peers = consumers.sorted(by: bytewiseLess)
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
