/// How a check determines health. The raw value is the type shown by the API.
///
/// The kind is derived from `CheckOptions`. Requests, files, the catalog and clients all build on these two types.
public enum CheckKind: String, Sendable, CaseIterable {
  // If a definition configures several kinds, the first one wins.
  case http, grpc, ttl, tcp, udp, alias, docker, script, h2ping
  case osService = "os_service"

  /// The kind that the options configure; nil if they configure none.
  public init?(_ options: CheckOptions) {
    guard let kind = Self.allCases.first(where: { $0.isNamed(by: options) }) else { return nil }
    self = kind
  }

  func isNamed(by options: CheckOptions) -> Bool {
    switch self {
    case .http: !options.http.isEmpty
    case .grpc: !options.grpc.isEmpty
    case .ttl: options.ttl > .zero
    case .tcp: !options.tcp.isEmpty
    case .udp: !options.udp.isEmpty
    case .alias: !options.aliasNode.isEmpty || !options.aliasService.isEmpty
    case .docker: !options.dockerContainerID.isEmpty && !options.scriptArgs.isEmpty
    case .script: !options.scriptArgs.isEmpty
    case .h2ping: !options.h2ping.isEmpty
    case .osService: !options.osService.isEmpty
    }
  }

  /// Whether the agent runs such a check periodically.
  var needsInterval: Bool { self != .ttl && self != .alias }
}

/// What a check does: the fields shared by its definition and its catalog record.
public struct CheckOptions: Record {
  public var http = ""
  public var tlsServerName = ""
  public var tlsSkipVerify = false
  public var header: [String: [String]] = [:]
  public var method = ""
  public var body = ""
  public var disableRedirects = false
  /// The status codes with which an HTTP check passes; empty for 2xx, with a warning for 429.
  public var expectedStatus: [Int] = []
  /// Text that the response body must also contain.
  public var expectedText = ""
  public var tcp = ""
  public var tcpUseTLS = false
  public var udp = ""
  public var h2ping = ""
  public var osService = ""
  public var interval = GoDuration.zero
  public var timeout = GoDuration.zero
  public var deregisterCriticalServiceAfter = GoDuration.zero
  public var scriptArgs: [String] = []
  public var dockerContainerID = ""
  public var shell = ""
  public var grpc = ""
  public var grpcUseTLS = false
  public var aliasNode = ""
  public var aliasService = ""
  public var ttl = GoDuration.zero

  public init() {}

  public static let schema = Schema<CheckOptions>("CheckOptions") {
    $0.field("HTTP", \.http, .omitEmpty)
    $0.field("TLSServerName", \.tlsServerName, .omitEmpty, aliases: ["tls_server_name"])
    $0.field("TLSSkipVerify", \.tlsSkipVerify, .omitEmpty, aliases: ["tls_skip_verify"])
    $0.field("Header", \.header, .omitEmpty)
    $0.field("Method", \.method, .omitEmpty)
    $0.field("Body", \.body, .omitEmpty)
    $0.field("DisableRedirects", \.disableRedirects, .omitEmpty, aliases: ["disable_redirects"])
    $0.field("TCP", \.tcp, .omitEmpty)
    $0.field("TCPUseTLS", \.tcpUseTLS, .omitEmpty, aliases: ["tcp_use_tls"])
    $0.field("UDP", \.udp, .omitEmpty)
    $0.field("H2PING", \.h2ping, .omitEmpty)
    $0.field("OSService", \.osService, .omitEmpty, aliases: ["os_service"])
    $0.field("Interval", \.interval, [.omitEmpty, .durationText])
    $0.field("Timeout", \.timeout, [.omitEmpty, .durationText])
    $0.field(
      "DeregisterCriticalServiceAfter", \.deregisterCriticalServiceAfter, [.omitEmpty, .durationText],
      aliases: ["deregister_critical_service_after"])
    $0.field("ScriptArgs", \.scriptArgs, .omitEmpty, aliases: ["args", "script_args"])
    $0.field("DockerContainerID", \.dockerContainerID, .omitEmpty, aliases: ["docker_container_id"])
    $0.field("Shell", \.shell, .omitEmpty)
    $0.field("GRPC", \.grpc, .omitEmpty)
    $0.field("GRPCUseTLS", \.grpcUseTLS, .omitEmpty, aliases: ["grpc_use_tls"])
    $0.field("AliasNode", \.aliasNode, .omitEmpty, aliases: ["alias_node"])
    $0.field("AliasService", \.aliasService, .omitEmpty, aliases: ["alias_service"])
    $0.field("TTL", \.ttl, [.omitEmpty, .durationText])
    $0.field("ExpectedStatus", \.expectedStatus, [.omitEmpty, .omitEmptyOnWire], aliases: ["expected_status"])
    $0.field("ExpectedText", \.expectedText, [.omitEmpty, .omitEmptyOnWire], aliases: ["expected_text"])
  }
}

extension CheckOptions {
  /// The maximum length of `expectedText` in bytes. The body can have any length, and is searched piece by piece.
  package static let expectedTextMax = 1024

  package var hasExpectations: Bool { !expectedStatus.isEmpty || !expectedText.isEmpty }

  /// Why the expected status or text cannot be checked; nil if they can.
  package var expectationProblem: String? {
    guard hasExpectations else { return nil }
    if http.isEmpty { return "ExpectedStatus and ExpectedText are for HTTP checks only" }
    if let code = expectedStatus.first(where: { !(200...599).contains($0) }) {
      return "ExpectedStatus has the invalid code \(code); use codes from 200 to 599"
    }
    if expectedText.utf8.count > Self.expectedTextMax {
      return "ExpectedText is longer than \(Self.expectedTextMax) bytes"
    }
    return !expectedText.isEmpty && method.uppercased() == "HEAD"
      ? "ExpectedText needs a body, and the response to HEAD has none" : nil
  }
}
