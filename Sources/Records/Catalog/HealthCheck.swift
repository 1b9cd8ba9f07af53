/// The state of a check in the catalog.
public struct HealthCheck: Record {
  public var node = ""
  public var checkID = ""
  public var name = ""
  /// A string rather than a `CheckStatus`, because the catalog accepts any value.
  public var status = ""
  public var notes = ""
  public var output = ""
  public var serviceID = ""
  public var serviceName = ""
  public var serviceTags: [String] = []
  public var type = ""
  public var interval = ""
  public var timeout = ""
  public var exposedPort = 0
  public var definition = Boxed<HealthCheckDefinition>()
  public var peerName = ""
  public var scope = Scope.default
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// The type of checks that pass while the session named in their definition exists.
  public static let sessionType = "session"

  public var followsSession: Bool { type == Self.sessionType }

  public static let schema = Schema<HealthCheck>("structs.HealthCheck") {
    $0.field("Node", \.node)
    $0.field("CheckID", \.checkID)
    $0.field("Name", \.name)
    $0.field("Status", \.status)
    $0.field("Notes", \.notes)
    $0.field("Output", \.output)
    $0.field("ServiceID", \.serviceID)
    $0.field("ServiceName", \.serviceName)
    $0.field("ServiceTags", \.serviceTags)
    $0.field("Type", \.type)
    $0.field("Interval", \.interval)
    $0.field("Timeout", \.timeout)
    $0.field("ExposedPort", \.exposedPort)
    $0.field("Definition", \.definition, [.notSelectable, .skipsUnknown])
    $0.field("PeerName", \.peerName, .omitEmpty)
    $0.scope(\.scope)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// The part of a check's definition that the catalog stores.
@dynamicMemberLookup
public struct HealthCheckDefinition: Record {
  /// The fields shared with agent-side definitions. They are accessible as members of this type.
  public var options = CheckOptions()
  public var h2pingUseTLS = false
  public var outputMaxSize: UInt64 = 0
  public var sessionName = ""

  public init() {}

  @inlinable
  public subscript<Value>(dynamicMember option: WritableKeyPath<CheckOptions, Value>) -> Value {
    get { options[keyPath: option] }
    set { options[keyPath: option] = newValue }
  }

  public static let schema = Schema<HealthCheckDefinition>("structs.HealthCheckDefinition") {
    $0.embed(\.options)
    // The catalog does not accept the aliases of configuration files.
    $0.adapt { $0.aliases = [] }
    $0.field("H2PingUseTLS", \.h2pingUseTLS, .omitEmpty)
    $0.field("OutputMaxSize", \.outputMaxSize, .omitEmpty)
    $0.field("SessionName", \.sessionName, .omitEmpty)
    $0.order([
      "HTTP", "TLSServerName", "TLSSkipVerify", "Header", "Method", "Body", "DisableRedirects", "TCP", "TCPUseTLS",
      "UDP", "H2PING", "OSService", "H2PingUseTLS", "Interval", "OutputMaxSize",
    ])
  }

  /// The value for `HealthCheck.type`; "" if the definition configures nothing.
  public var kind: String {
    if let kind = Self.kinds.first(where: names) { return kind.rawValue }
    if !sessionName.isEmpty { return HealthCheck.sessionType }
    return names(.ttl) ? CheckKind.ttl.rawValue : ""
  }

  /// If a definition configures several kinds, the first one wins. Agents use a different order.
  private static let kinds: [CheckKind] = [
    .http, .grpc, .tcp, .udp, .h2ping, .osService, .alias, .docker, .script,
  ]

  private func names(_ kind: CheckKind) -> Bool {
    // A container id is sufficient, since the catalog never runs the command.
    kind == .docker ? !options.dockerContainerID.isEmpty : kind.isNamed(by: options)
  }
}
