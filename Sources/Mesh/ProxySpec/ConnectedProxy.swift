import Basics
package import Model

/// A proxy that gets its configuration from this agent, and its sync status.
package struct ConnectedProxy: Record {
  package var id = ""
  /// The node on which it is registered; "" for the agent's own.
  package var node = ""
  /// One of `ServiceKind`; "" while the proxy is not registered.
  package var kind = ""
  /// A sidecar's destination service, or the gateway's own name.
  package var service = ""
  package var scope = Scope.default
  package var envoyVersion = ""
  /// Whether it is the built-in proxy rather than Envoy.
  package var isBuiltIn = false
  package var connectedAt = Timestamp()
  /// The pending queries that hold up the proxy's configuration.
  package var waitsFor: [String] = []
  /// The parts of its configuration that could not be built, with reasons.
  package var problems: [String] = []
  /// The parts that accept no traffic because they cannot be enforced, with reasons.
  package var closed: [String] = []
  package var resources: [DeliveredResources] = []

  package init() {}

  package static let schema = Schema<ConnectedProxy>("ConnectedProxy") {
    $0.field("ID", \.id)
    $0.field("Node", \.node, .omitEmpty)
    $0.field("Kind", \.kind)
    $0.field("Service", \.service)
    $0.scope(\.scope)
    $0.field("EnvoyVersion", \.envoyVersion)
    $0.field("BuiltIn", \.isBuiltIn, .omitEmpty)
    $0.field("ConnectedAt", \.connectedAt)
    $0.field("WaitsFor", \.waitsFor, .omitEmpty)
    $0.field("Problems", \.problems, .omitEmpty)
    $0.field("Closed", \.closed, .omitEmpty)
    $0.field("Resources", \.resources, .neverNil)
  }
}

extension ConnectedProxy {
  /// The status of a built-in proxy that has just reported.
  package init(id: String, of instance: NodeService, _ report: ProxyReport) {
    self.init()
    self.id = String(decoding: id.utf8.prefix(512), as: UTF8.self)
    kind = instance.kind
    service = instance.representedService ?? instance.service
    scope = instance.scope
    isBuiltIn = true
    connectedAt = WallClock.now()
    problems = report.abridged.problems
    closed = report.abridged.closed
  }
}

/// The status that the built-in proxy sends with each request for its snapshot.
package struct ProxyReport: Record {
  /// See `ConnectedProxy`.
  package var problems: [String] = []
  package var closed: [String] = []

  package init() {}

  /// Truncated to fit a query parameter and to bound the agent's memory.
  package var abridged: ProxyReport {
    func abridge(_ texts: [String]) -> [String] {
      let kept = texts.count > 6 ? Array(texts.prefix(5)) + ["and \(texts.count - 5) more"] : texts
      return kept.map { String(decoding: $0.utf8.prefix(300), as: UTF8.self) }
    }
    var report = self
    report.problems = abridge(problems)
    report.closed = abridge(closed)
    return report
  }

  package static let schema = Schema<ProxyReport>("ProxyReport") {
    $0.field("Problems", \.problems, .omitEmpty)
    $0.field("Closed", \.closed, .omitEmpty)
  }
}

/// A built-in proxy's request for its snapshot.
package struct ProxySnapshotRequest: Sendable {
  /// The proxy's service id.
  package var id: String
  package var scope: Scope
  package var token: String
  /// The registration to assume for a proxy that has none.
  package var unregistered: NodeService?
  /// For a proxy that is registered in the catalog only: its node, and the service that the caller may act for.
  package var inCatalog: (node: String, service: String)?
  /// The hash of the snapshot that the proxy has.
  package var hash = ""
  /// Whether the proxy understands `SnapshotChanges`.
  package var acceptsChanges = false
  /// What the proxy reports about itself.
  package var status: ConnectedProxy?

  package init(id: String, in scope: Scope, token: String) {
    self.id = id
    self.scope = scope
    self.token = token
  }
}

/// No snapshot was available in time.
package struct SnapshotPending: Error {
  /// See `ConnectedProxy`.
  package var waitsFor: [String]

  package init(waitsFor: [String] = []) { self.waitsFor = waitsFor }
}

/// A snapshot as JSON, with a hash that changes whenever it does.
package struct HashedSnapshot: Sendable {
  package var json: [UInt8]
  package var hash: String
  /// Whether the JSON has the `SnapshotChanges` since the hash of the request instead.
  package var isChanges: Bool

  package init(json: [UInt8], hash: String, isChanges: Bool = false) {
    self.json = json
    self.hash = hash
    self.isChanges = isChanges
  }
}

/// The delivery status of one resource type at one proxy.
package struct DeliveredResources: Record {
  /// `clusters`, `endpoints`, `listeners`, `routes` or `secrets`
  package var type = ""
  /// The number of resources that the proxy has.
  package var count = 0
  /// The time of the last response.
  package var sentAt = Timestamp()
  /// The time of the last ACK.
  package var acceptedAt = Timestamp()
  /// The resources whose current version the proxy rejects.
  package var refused: [String] = []
  /// The time and reason of the last NACK.
  package var refusedAt = Timestamp()
  package var refusal = ""

  package init() {}

  package static let schema = Schema<DeliveredResources>("DeliveredResources") {
    $0.field("Type", \.type)
    $0.field("Count", \.count)
    $0.field("SentAt", \.sentAt, .omitEmpty)
    $0.field("AcceptedAt", \.acceptedAt, .omitEmpty)
    $0.field("Refused", \.refused, .omitEmpty)
    $0.field("RefusedAt", \.refusedAt, .omitEmpty)
    $0.field("Refusal", \.refusal, .omitEmpty)
  }
}
