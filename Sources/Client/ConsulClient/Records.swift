public import Model

/// The records of the API, shared with the agent. The namespace keeps `Node` or `Session` from clashing with names in
/// your program.
public enum Consul {
  public typealias Node = Model.Node
  /// An instance of a service, as it is registered.
  public typealias Service = NodeService
  public typealias ServicePort = Model.ServicePort
  /// An instance of a service to register with an agent.
  public typealias ServiceDefinition = Model.ServiceDefinition
  /// The definition of a health check.
  public typealias Check = CheckType
  /// A check with its current status.
  public typealias HealthCheck = Model.HealthCheck
  public typealias CheckStatus = Model.CheckStatus
  public typealias Namespace = Model.Namespace
  public typealias Partition = Model.Partition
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
    /// The port of the service, or the default one among its named ports. `service.port(named:)` finds the others.
    public var port: Int { service.defaultPort }
    /// The status of the worst check.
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
    self.name = name
    self.id = id
    self.address = address
    self.port = port
    self.tags = tags
    self.checks = checks
  }

  /// An instance with named ports, exactly one of which is the default.
  public init(
    name: String, id: String = "", address: String = "", ports: [ServicePort], tags: [String] = [],
    checks: [CheckType] = []
  ) {
    self.init(name: name, id: id, address: address, port: 0, tags: tags, checks: checks)
    self.ports = ports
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
    with {
      $0.http = url
      $0.interval = GoDuration(interval)
    }
  }

  /// Connects to `host:port`.
  public static func tcp(_ address: String, every interval: Duration) -> Self {
    with {
      $0.tcp = address
      $0.interval = GoDuration(interval)
    }
  }

  /// Asks the health service of gRPC at `host:port`.
  public static func grpc(_ address: String, every interval: Duration) -> Self {
    with {
      $0.grpc = address
      $0.interval = GoDuration(interval)
    }
  }

  private static func with(_ set: (inout CheckOptions) -> Void) -> Self {
    var check = Self()
    set(&check.options)
    return check
  }
}

extension ConsulClient {
  /// Sends a read and decodes its response.
  func read<Value: FieldValue>(_ request: APIRequest) async throws -> Answer<Value> {
    let response = try await perform(request)
    return Answer(value: try response.json().read(request.path), metadata: response.metadata)
  }
}

extension Record {
  /// The record for a request body, with only the fields that are set: older agents reject unknown fields.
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
