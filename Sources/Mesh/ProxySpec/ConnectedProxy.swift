import Basics
import Model

/// A proxy that gets its configuration from this agent, and how far it has followed.
package struct ConnectedProxy: Record {
  package var id = ""
  /// The node on which it is registered; "" for that of the agent.
  package var node = ""
  /// One of `ServiceKind`; "" while there is no such registration.
  package var kind = ""
  /// The service behind a sidecar, a gateway itself.
  package var service = ""
  package var envoyVersion = ""
  /// Whether it is the built-in proxy instead of an Envoy.
  package var isBuiltIn = false
  package var connectedAt = Timestamp()
  /// What has not been answered yet and is needed before the proxy gets anything.
  package var waitsFor: [String] = []
  /// Parts of its configuration that could not be made, with the reason.
  package var problems: [String] = []
  /// Parts that take no traffic because they cannot be enforced, with the reason.
  package var closed: [String] = []
  package var resources: [DeliveredResources] = []

  package init() {}

  package static let schema = Schema<ConnectedProxy>("ConnectedProxy") {
    $0.field("ID", \.id)
    $0.field("Node", \.node, .omitEmpty)
    $0.field("Kind", \.kind)
    $0.field("Service", \.service)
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
  /// A built-in proxy that has just reported.
  package init(id: String, of instance: NodeService, _ report: ProxyReport) {
    self.init()
    self.id = String(decoding: id.utf8.prefix(512), as: UTF8.self)
    kind = instance.kind
    service = instance.representedService ?? instance.service
    isBuiltIn = true
    connectedAt = WallClock.now()
    problems = report.abridged.problems
    closed = report.abridged.closed
  }
}

/// What the built-in proxy tells its agent when it asks for its snapshot.
package struct ProxyReport: Record {
  /// As those of `ConnectedProxy`.
  package var problems: [String] = []
  package var closed: [String] = []

  package init() {}

  /// Short enough for a query parameter, and for the agent to keep.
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

/// What a proxy has to do, as JSON, and a hash that is another after each change.
package struct HashedSnapshot: Sendable {
  package var json: [UInt8]
  package var hash: String

  package init(json: [UInt8], hash: String) {
    self.json = json
    self.hash = hash
  }
}

/// One type of resources at one proxy.
package struct DeliveredResources: Record {
  /// `clusters`, `endpoints`, `listeners`, `routes` or `secrets`
  package var type = ""
  /// How many the proxy has.
  package var count = 0
  /// When something was sent last.
  package var sentAt = Timestamp()
  /// When the proxy took something last.
  package var acceptedAt = Timestamp()
  /// What the proxy does not take as it is now.
  package var refused: [String] = []
  /// When the proxy refused something last, and its reason.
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
