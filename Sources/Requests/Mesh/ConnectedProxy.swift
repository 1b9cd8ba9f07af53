import Basics
import Model

/// A proxy that gets its configuration from this agent, and how far it has followed.
public struct ConnectedProxy: Record {
  public var id = ""
  /// The node on which it is registered; "" for that of the agent.
  public var node = ""
  /// One of `ServiceKind`; "" while there is no such registration.
  public var kind = ""
  /// The service behind a sidecar, a gateway itself.
  public var service = ""
  public var envoyVersion = ""
  /// Whether it is the built-in proxy instead of an Envoy.
  public var isBuiltIn = false
  public var connectedAt = Timestamp()
  /// What has not been answered yet and is needed before the proxy gets anything.
  public var waitsFor: [String] = []
  /// Parts of its configuration that could not be made, with the reason.
  public var problems: [String] = []
  /// Parts that take no traffic because they cannot be enforced, with the reason.
  public var closed: [String] = []
  public var resources: [DeliveredResources] = []

  public init() {}

  public static let schema = Schema<ConnectedProxy>("ConnectedProxy") {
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
  public init(id: String, of instance: NodeService, _ report: ProxyReport) {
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
public struct ProxyReport: Record {
  /// As those of `ConnectedProxy`.
  public var problems: [String] = []
  public var closed: [String] = []

  public init() {}

  /// Short enough for a query parameter, and for the agent to keep.
  public var abridged: ProxyReport {
    func abridge(_ texts: [String]) -> [String] {
      let kept = texts.count > 6 ? Array(texts.prefix(5)) + ["and \(texts.count - 5) more"] : texts
      return kept.map { String(decoding: $0.utf8.prefix(300), as: UTF8.self) }
    }
    var report = self
    report.problems = abridge(problems)
    report.closed = abridge(closed)
    return report
  }

  public static let schema = Schema<ProxyReport>("ProxyReport") {
    $0.field("Problems", \.problems, .omitEmpty)
    $0.field("Closed", \.closed, .omitEmpty)
  }
}

/// What a proxy has to do, as JSON, and a hash that is another after each change.
public struct HashedSnapshot: Sendable {
  public var json: [UInt8]
  public var hash: String

  public init(json: [UInt8], hash: String) {
    self.json = json
    self.hash = hash
  }
}

/// One type of resources at one proxy.
public struct DeliveredResources: Record {
  /// `clusters`, `endpoints`, `listeners`, `routes` or `secrets`
  public var type = ""
  /// How many the proxy has.
  public var count = 0
  /// When something was sent last.
  public var sentAt = Timestamp()
  /// When the proxy took something last.
  public var acceptedAt = Timestamp()
  /// What the proxy does not take as it is now.
  public var refused: [String] = []
  /// When the proxy refused something last, and its reason.
  public var refusedAt = Timestamp()
  public var refusal = ""

  public init() {}

  public static let schema = Schema<DeliveredResources>("DeliveredResources") {
    $0.field("Type", \.type)
    $0.field("Count", \.count)
    $0.field("SentAt", \.sentAt, .omitEmpty)
    $0.field("AcceptedAt", \.acceptedAt, .omitEmpty)
    $0.field("Refused", \.refused, .omitEmpty)
    $0.field("RefusedAt", \.refusedAt, .omitEmpty)
    $0.field("Refusal", \.refusal, .omitEmpty)
  }
}
