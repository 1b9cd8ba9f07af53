/// The state of one check, as the catalog knows it.
public struct HealthCheck: Record {
  public var node = ""
  public var checkID = ""
  public var name = ""
  /// Text rather than `CheckStatus`: the catalog accepts any.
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
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// The type of checks that pass while the session that their definition names lives.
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
    $0.field("Definition", \.definition, .notSelectable)
    $0.field("PeerName", \.peerName, .omitEmpty)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// What a check does, as far as the catalog keeps it.
@dynamicMemberLookup
public struct HealthCheckDefinition: Record {
  /// What the definitions of agents have, too. All of it can be reached as if it were declared here.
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
    // The names that files use are not for the catalog.
    $0.adapt { $0.aliases = [] }
    $0.field("H2PingUseTLS", \.h2pingUseTLS, .omitEmpty)
    $0.field("OutputMaxSize", \.outputMaxSize, .omitEmpty)
    $0.field("SessionName", \.sessionName, .omitEmpty)
    $0.order([
      "HTTP", "TLSServerName", "TLSSkipVerify", "Header", "Method", "Body", "DisableRedirects", "TCP", "TCPUseTLS",
      "UDP", "H2PING", "OSService", "H2PingUseTLS", "Interval", "OutputMaxSize",
    ])
  }

  /// The type of check that this describes, as `HealthCheck.type` names it; "" for none.
  public var kind: String {
    if let kind = Self.kinds.first(where: names) { return kind.rawValue }
    if !sessionName.isEmpty { return HealthCheck.sessionType }
    return names(.ttl) ? CheckKind.ttl.rawValue : ""
  }

  /// Of several that a definition names, the first counts. Agents, which run what they are told, have another order.
  private static let kinds: [CheckKind] = [
    .http, .grpc, .tcp, .udp, .h2ping, .osService, .alias, .docker, .script,
  ]

  private func names(_ kind: CheckKind) -> Bool {
    // A container says enough: nobody runs the command here.
    kind == .docker ? !options.dockerContainerID.isEmpty : kind.isNamed(by: options)
  }
}
