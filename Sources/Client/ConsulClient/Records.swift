import Model

/// The records of the API, which are the agent's own. They stand under this name so that `Node` or `Session` clash with nothing
/// in your program.
public enum Consul {
  public typealias Node = Model.Node
  /// An instance of a service, as it is registered.
  public typealias Service = NodeService
  /// An instance of a service to register with an agent.
  public typealias ServiceDefinition = Model.ServiceDefinition
  /// What an agent has to check, and how often.
  public typealias Check = CheckType
  /// A check with its current status.
  public typealias HealthCheck = Model.HealthCheck
  public typealias CheckStatus = Model.CheckStatus
  public typealias Session = Model.Session
  public typealias PreparedQuery = Model.PreparedQuery
  public typealias Event = UserEvent
  public typealias Intention = Model.Intention
  public typealias LeafCertificate = IssuedCertificate

  /// An instance of a service with its node and the checks of both.
  public struct Instance: Record {
    public var node = Node()
    public var service = Service()
    public var checks: [HealthCheck] = []

    public init() {}

    /// Where to connect: the address of the service, or else that of its node.
    public var host: String { service.address.isEmpty ? node.address : service.address }
    public var port: Int { service.port }
    /// That of the worst check.
    public var status: CheckStatus { checks.map(\.health).max() ?? .passing }

    public static let schema = Schema<Instance>("api.ServiceEntry") {
      $0.field("Node", \.node)
      $0.field("Service", \.service)
      $0.field("Checks", \.checks)
    }
  }

  /// The certificates that the mesh trusts.
  public struct Roots: Record {
    public var activeRootID = ""
    public var trustDomain = ""
    public var roots: [CARoot] = []

    public init() {}

    public static let schema = Schema<Roots>("api.CARootList") {
      $0.field("ActiveRootID", \.activeRootID)
      $0.field("TrustDomain", \.trustDomain)
      $0.field("Roots", \.roots)
    }
  }
}

extension ServiceDefinition {
  /// An instance with the usual fields. Without an id, it is known by its name; without an address, it has that of its node.
  public init(
    name: String, id: String = "", address: String = "", port: Int, tags: [String] = [], checks: [CheckType] = []
  ) {
    self.init()
    (self.name, self.id, self.address, self.port, self.tags, self.checks) = (name, id, address, port, tags, checks)
  }

  /// Whether the service speaks the mesh's mutual TLS itself, without a proxy.
  public var isMeshNative: Bool {
    get { connect?.value.native ?? false }
    set {
      var changed = connect?.value ?? ServiceConnect()
      changed.native = newValue
      connect = Boxed(changed)
    }
  }
}

extension CheckType {
  /// Turns critical unless it is updated within `time`.
  public static func ttl(_ time: Duration) -> Self { with { $0.ttl = GoDuration(time) } }

  public static func http(_ url: String, every interval: Duration) -> Self {
    with { ($0.http, $0.interval) = (url, GoDuration(interval)) }
  }

  /// Connects to `host:port`.
  public static func tcp(_ address: String, every interval: Duration) -> Self {
    with { ($0.tcp, $0.interval) = (address, GoDuration(interval)) }
  }

  /// Asks the health service of gRPC at `host:port`.
  public static func grpc(_ address: String, every interval: Duration) -> Self {
    with { ($0.grpc, $0.interval) = (address, GoDuration(interval)) }
  }

  private static func with(_ set: (inout CheckOptions) -> Void) -> Self {
    var check = Self()
    set(&check.options)
    return check
  }
}

extension ConsulClient {
  /// Sends a read and decodes its answer.
  func read<Value: FieldValue>(_ request: APIRequest) async throws -> Answer<Value> {
    let response = try await perform(request)
    return Answer(value: try response.json().read(request.path), metadata: response.metadata)
  }
}

extension Record {
  /// As a part of a request: only the fields that were set, because older agents refuse fields that they do not know.
  func document() throws -> Dynamic {
    try Dynamic(json: Array(json.utf8)).without(Dynamic(json: Array(Self().json.utf8)))
  }
}

extension Dynamic {
  fileprivate func without(_ defaults: Dynamic?) -> Dynamic {
    guard let members = object, let defaults else { return self }
    return .object(DynamicObject(members.filter { $1 != defaults[$0] }.map { ($0, $1.without(defaults[$0])) }))
  }
}
