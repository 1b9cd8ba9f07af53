/// A check in the format of Consul's client library. Watch handlers receive it, and an agent uses it to report the
/// health of its local services.
public struct ClientHealthCheck: Record {
  private var row = HealthCheck()
  private var definition = ClientCheckDefinition()

  public init() {}

  /// An agent's view of a local check, which omits the definition.
  public init(ofAgent check: HealthCheck) {
    row = check
    row.type = ""
    row.exposedPort = 0
    row.peerName = ""
    row.createIndex = 0
    row.modifyIndex = 0
  }

  public static let schema = Schema<ClientHealthCheck>("api.HealthCheck") {
    $0.embed(\.row, except: ["Interval", "Timeout", "Definition"])
    $0.adapt { $0.options.insert(.nullWhenEmpty) }
    $0.field("Definition", \.definition)
    $0.order([
      "Node", "CheckID", "Name", "Status", "Notes", "Output", "ServiceID", "ServiceName", "ServiceTags", "Type",
      "Namespace", "Partition", "ExposedPort", "PeerName", "Definition", "CreateIndex", "ModifyIndex",
    ])
  }
}

/// The subset of a check definition that the client library has.
struct ClientCheckDefinition: Record {
  private var options = CheckOptions()

  init() {}

  static let schema = Schema<ClientCheckDefinition>("api.HealthCheckDefinition") {
    let alwaysShown = [
      "Interval", "Timeout", "DeregisterCriticalServiceAfter", "HTTP", "Header", "Method", "Body", "TLSServerName",
      "TLSSkipVerify", "TCP", "TCPUseTLS", "UDP", "GRPC", "OSService", "GRPCUseTLS",
    ]
    let unknown: Set = [
      "DisableRedirects", "H2PING", "ScriptArgs", "DockerContainerID", "Shell", "AliasNode", "AliasService", "TTL",
      "ExpectedStatus", "ExpectedText",
    ]
    $0.embed(\.options, except: unknown)
    $0.adapt { field in
      guard alwaysShown.contains(field.name) else { return }
      field.options.remove(.omitEmpty)
      field.options.insert(.nullWhenEmpty)
    }
    $0.order(alwaysShown)
  }
}
