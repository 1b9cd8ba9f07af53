package import Model
package import ProconsulKernel

/// The arguments of intention queries: a lookup by id or by source and destination, a match, or a check.
package struct IntentionQueryRequest: RPCReadRequest {
  package var datacenter = ""
  var intentionID = ""
  var match: IntentionQueryMatch?
  var check: IntentionQueryCheck?
  var exact: IntentionQueryExact?
  /// Whether the namespaces in `check` and `exact` are significant.
  var namesNamespaces = false
  package var options = RPCQueryOptions()

  package init() {}

  package func service(_ name: String, in namespace: String, _ partition: String) -> ServiceName {
    ServiceName(name, in: namesNamespaces ? Scope(namespace: namespace, partition: partition) : .default)
  }

  package static let schema = Schema<IntentionQueryRequest>("structs.IntentionQueryRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("IntentionID", \.intentionID)
    $0.field("Match", \.match)
    $0.field("Check", \.check)
    $0.field("Exact", \.exact)
    $0.field("NamesNamespaces", \.namesNamespaces, .optIn)
    $0.embed(\.options)
  }
}

/// The services to match, and whether as source or destination.
struct IntentionQueryMatch: Record {
  /// `source` or `destination`.
  var type = ""
  var entries: [IntentionMatchEntry] = []
  var withSamenessGroups = false

  static let schema = Schema<IntentionQueryMatch>("structs.IntentionQueryMatch") {
    $0.field("Type", \.type)
    $0.field("Entries", \.entries)
    $0.field("WithSamenessGroups", \.withSamenessGroups)
  }
}

/// One service.
struct IntentionMatchEntry: Record {
  var partition = ""
  var namespace = "default"
  var name = ""

  static let schema = Schema<IntentionMatchEntry>("structs.IntentionMatchEntry") {
    $0.field("Partition", \.partition)
    $0.field("Namespace", \.namespace)
    $0.field("Name", \.name)
  }
}

/// The source and destination of a connection to check.
struct IntentionQueryCheck: Record {
  var sourceNS = "default"
  var sourceName = ""
  var destinationNS = "default"
  var destinationName = ""
  var sourcePartition = ""
  var destinationPartition = ""
  var sourceType = "consul"

  static let schema = Schema<IntentionQueryCheck>("structs.IntentionQueryCheck") {
    $0.field("SourceNS", \.sourceNS)
    $0.field("SourceName", \.sourceName)
    $0.field("DestinationNS", \.destinationNS)
    $0.field("DestinationName", \.destinationName)
    $0.field("SourcePartition", \.sourcePartition)
    $0.field("DestinationPartition", \.destinationPartition)
    $0.field("SourceType", \.sourceType)
  }
}

/// The source and destination of an intention.
struct IntentionQueryExact: Record {
  var sourceNS = "default"
  var sourceName = ""
  var destinationNS = "default"
  var destinationName = ""
  var sourcePartition = ""
  var destinationPartition = ""
  var sourcePeer = ""
  var sourceSamenessGroup = ""

  static let schema = Schema<IntentionQueryExact>("structs.IntentionQueryExact") {
    $0.field("SourceNS", \.sourceNS)
    $0.field("SourceName", \.sourceName)
    $0.field("DestinationNS", \.destinationNS)
    $0.field("DestinationName", \.destinationName)
    $0.field("SourcePartition", \.sourcePartition)
    $0.field("DestinationPartition", \.destinationPartition)
    $0.field("SourcePeer", \.sourcePeer)
    $0.field("SourceSamenessGroup", \.sourceSamenessGroup)
  }
}
