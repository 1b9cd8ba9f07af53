package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import Model
package import ProconsulStore

/// The other partitions that may call a service, sorted.
package struct ImportingPartitions: CacheableQuery, DescribedQuery, IndexedQuery, NamespacedQuery {
  package typealias Reply = [String]
  package static let method = "Internal.ImportingPartitions"

  private var service = ""

  package init() {}

  package init(service: String) { self.service = service }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String]> {
    let source = WatchedEntries(state)
    let partitions = source.partitions(importing: service).sorted()
    return QueryResult(index: source.index, value: partitions, watch: source.points)
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package func limit(_ reply: inout [String], to reader: Reader) -> Bool { false }

  package typealias Value = [String]
  package typealias Response = IndexedReply<Self>

  package static let arguments = describe("ImportingPartitionsRequest") { $0.field("Service", \.query.service) }
  package static let schema = describe("ImportingPartitionsResponse", "Partitions")
}

/// The other partitions that export anything to this one, for its mesh gateways.
package struct ExportingPartitions: CacheableQuery, PlainQuery, IndexedQuery, PartitionedQuery {
  package typealias Reply = [String]
  package static let method = "Internal.ExportingPartitions"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String]> {
    let partitions = state.partitions(exportingTo: state.scope.partition).map(\.partition)
    var result = QueryResult(index: 0, value: partitions, watch: [])
    result.followExports(in: state)
    return result
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceWriteAny }

  package func limit(_ reply: inout [String], to reader: Reader) -> Bool { false }

  package typealias Value = [String]
  package typealias Response = IndexedReply<Self>

  package static let schema = describe("ExportingPartitionsResponse", "Partitions")
}

extension StateSnapshot {
  /// The default namespace of each partition that exports anything to this one.
  func partitions(exportingTo partition: String) -> [Scope] {
    tables.partitions.filter { tables.in($0).exportsAnything(to: partition) }
  }
}
