/// A check as a user describes it, inside a service definition.
@dynamicMemberLookup
public struct CheckType: Record {
  /// What the check does. Its fields are accessible as members of this type.
  public var options = CheckOptions()
  public var checkID = ""
  public var name = ""
  public var status = ""
  public var notes = ""
  /// Nil means true.
  public var h2pingUseTLS: Bool?
  public var successBeforePassing = 0
  public var failuresBeforeWarning = 0
  public var failuresBeforeCritical = 0
  /// Where a sidecar exposes this check, instead of `http` and `grpc`.
  public var proxyHTTP = ""
  public var proxyGRPC = ""
  public var outputMaxSize = 0
  /// Always empty. Client libraries also send `ServiceID` in a check that is nested in a service, but such a check
  /// always belongs to that service.
  private var ignoredServiceID = ""

  public init() {}

  @inlinable
  public subscript<Value>(dynamicMember option: WritableKeyPath<CheckOptions, Value>) -> Value {
    get { options[keyPath: option] }
    set { options[keyPath: option] = newValue }
  }

  public static let schema = Schema<CheckType>("structs.CheckType") {
    $0.field("CheckID", \.checkID, .omitEmpty, aliases: ["ID", "check_id"])
    $0.field("Name", \.name, .omitEmpty)
    $0.field("Status", \.status, .omitEmpty)
    $0.field("Notes", \.notes, .omitEmpty)
    $0.embed(\.options)
    $0.field("H2PingUseTLS", \.h2pingUseTLS, .omitEmpty, aliases: ["h2ping_use_tls"])
    $0.field("SuccessBeforePassing", \.successBeforePassing, .omitEmpty, aliases: ["success_before_passing"])
    $0.field("FailuresBeforeWarning", \.failuresBeforeWarning, .omitEmpty, aliases: ["failures_before_warning"])
    $0.field("FailuresBeforeCritical", \.failuresBeforeCritical, .omitEmpty, aliases: ["failures_before_critical"])
    $0.field("ProxyHTTP", \.proxyHTTP, .omitEmpty)
    $0.field("ProxyGRPC", \.proxyGRPC, .omitEmpty)
    $0.field("OutputMaxSize", \.outputMaxSize, .omitEmpty, aliases: ["output_max_size"])
    $0.field("ServiceID", \.ignoredServiceID, [.readOnly, .hiddenInJSON, .notOnWire, .notSelectable])
    $0.order([
      "CheckID", "Name", "Status", "Notes", "ScriptArgs", "HTTP", "H2PING", "H2PingUseTLS", "Header", "Method", "Body",
      "DisableRedirects", "TCP", "TCPUseTLS", "UDP", "Interval", "AliasNode", "AliasService", "DockerContainerID",
      "Shell", "GRPC", "OSService", "GRPCUseTLS", "TLSServerName", "TLSSkipVerify", "Timeout", "TTL",
      "SuccessBeforePassing", "FailuresBeforeWarning", "FailuresBeforeCritical", "ProxyHTTP", "ProxyGRPC",
      "DeregisterCriticalServiceAfter", "OutputMaxSize",
    ])
  }
}

extension CheckType {
  /// The options that the check runs with: if a sidecar exposes its target, it probes the sidecar instead.
  public var optionsInEffect: CheckOptions {
    var options = options
    if !proxyHTTP.isEmpty { options.http = proxyHTTP }
    if !proxyGRPC.isEmpty { options.grpc = proxyGRPC }
    return options
  }

  /// A check without a probe is a TTL check.
  public var kind: CheckKind { CheckKind(optionsInEffect) ?? .ttl }
}

/// A standalone check definition, for a node or for a service given by id.
public struct CheckDefinition: Record {
  public var id = ""
  public var serviceID = ""
  public var token = ""
  /// The namespace of the check's service.
  public var scope = Scope.default
  /// The remaining fields. Its own id is ignored.
  public var type = CheckType()

  public init() {}

  /// The fields of `type` are flattened into the definition.
  public static let schema = Schema<CheckDefinition>("structs.CheckDefinition") {
    $0.field("ID", \.id, .omitEmpty)
    $0.field("ServiceID", \.serviceID, .omitEmpty, aliases: ["service_id"])
    $0.field("Token", \.token, .omitEmpty)
    $0.scope(\.scope)
    $0.embed(\.type, except: ["CheckID", "ServiceID"])
  }
}
