import Basics
import Crypto
import Model
import ProconsulJWT

/// The bootstrap options in a proxy's registration (`Proxy.Config`), including those inherited from `proxy-defaults`.
struct EnvoyOptions {
  var members = DynamicObject()
  /// For options that name a variable.
  var environment = Environment([:])

  /// - Returns: nil if the option is not set, or empty.
  func text(_ name: String) throws(CommandFailure) -> String? {
    switch members[name] {
    case nil, .null: return nil
    case .string(let text): return text.isEmpty ? nil : text
    default: throw CommandFailure("Invalid proxy option \(name): it has to be a string")
    }
  }

  func json(_ name: String) throws(CommandFailure) -> Dynamic? {
    guard let text = try text(name) else { return nil }
    return try Self.parse(text, name)
  }

  /// JSON objects separated by commas: a list without its brackets.
  func list(_ name: String) throws(CommandFailure) -> [Dynamic] {
    guard let text = try text(name) else { return [] }
    return try Self.parse("[" + text + "]", name).array ?? []
  }

  static func parse(_ text: String, _ name: String) throws(CommandFailure) -> Dynamic {
    let bytes = Array(text.utf8)
    do throws(JSONError) {
      return try Dynamic(json: bytes)
    } catch {
      throw CommandFailure("Invalid proxy option \(name): \(error.description(in: bytes))")
    }
  }

  /// `ip:port`
  func place(_ name: String) throws(CommandFailure) -> HostPort? {
    guard let text = try text(name) else { return nil }
    guard let place = HostPort(text), place.port <= 65535 else {
      throw CommandFailure("Invalid proxy option \(name): \(text.goQuoted) is not an address with a port")
    }
    return HostPort(place.host.isEmpty ? "0.0.0.0" : place.host, place.port)
  }

  // MARK: - Statistics

  /// `name=value`; a name alone has the value 1.
  func statisticsTags() throws(CommandFailure) -> [Dynamic] {
    let name = "envoy_stats_tags"
    let texts: [String?]
    switch members[name] {
    case nil, .null: return []
    case .array(let elements): texts = elements.map(\.string)
    case let single: texts = [single?.string]
    }
    return try texts.map { text throws(CommandFailure) in
      guard let text else { throw CommandFailure("Invalid proxy option \(name): it has to be a list of strings") }
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      return ["tag_name": .string(String(parts[0])), "fixed_value": .string(parts.count > 1 ? String(parts[1]) : "1")]
    }
  }

  func statisticsSinks(proxyID: String) throws(CommandFailure) -> [Dynamic] {
    var sinks: [Dynamic] = []
    for (option, name, type) in [
      ("envoy_statsd_url", "statsd", "StatsdSink"), ("envoy_dogstatsd_url", "dog_statsd", "DogStatsdSink"),
    ] {
      guard let text = try text(option) else { continue }
      let place = try statisticsServer(text, option)
      sinks.append([
        "name": .string("envoy.stat_sinks." + name),
        "typedConfig": [
          "@type": .string("type.googleapis.com/envoy.config.metrics.v3." + type), "address": place.json,
        ],
      ])
    }
    sinks += try list("envoy_extra_stats_sinks_json")
    if try collectorSocket(proxyID: proxyID) != nil {
      sinks.append([
        "name": "envoy.stat_sinks.metrics_service",
        "typed_config": [
          "@type": "type.googleapis.com/envoy.config.metrics.v3.MetricsServiceConfig",
          "transport_api_version": "V3",
          "grpc_service": ["envoy_grpc": ["cluster_name": .string(Self.collectorCluster)]],
          "emit_tags_as_labels": true,
        ],
      ])
    }
    return sinks
  }

  /// `udp://ip:port`, for DogStatsD also `unix://path`. `$NAME` takes the whole URL from the environment, `${HOST_IP}` the
  /// address.
  private func statisticsServer(_ text: String, _ option: String) throws(CommandFailure) -> EnvoyAddress {
    var url = text
    let hostVariable = "${HOST_IP}"
    if text.hasPrefix("$"), !text.hasPrefix("${") {
      let name = String(text.dropFirst())
      guard let value = environment[name], !value.isEmpty else {
        throw CommandFailure("Invalid proxy option \(option): the environment variable \(name) is not set")
      }
      url = value
    } else if let place = text.firstRange(of: hostVariable) {
      url.replaceSubrange(place, with: environment["HOST_IP"] ?? "")
    }
    if url.hasPrefix("unix://"), option == "envoy_dogstatsd_url" { return .pipe(String(url.dropFirst(7))) }
    guard url.hasPrefix("udp://"), let place = HostPort(String(url.dropFirst(6))), IPAddress(place.host) != nil else {
      throw CommandFailure(
        "Invalid proxy option \(option): \(url.goQuoted) is not a URL of the form udp://ip:port")
    }
    return .socket(place)
  }

  // MARK: - Telemetry collector

  private static let collectorCluster = "consul_telemetry_collector_loopback"

  /// The socket on which this proxy receives its own metrics, to forward them through the mesh.
  func collectorSocket(proxyID: String) throws(CommandFailure) -> String? {
    guard let folder = try text("envoy_telemetry_collector_bind_socket_dir") else { return nil }
    let hash = Insecure.SHA1.hash(data: Array("default_\(proxyID)".utf8))
    return "\(folder)/\(Base64URL.encode(hash)).sock"
  }

  static func collector(at socket: String) -> Dynamic {
    [
      "name": .string(collectorCluster),
      "type": "STATIC",
      "typed_extension_protocol_options": EnvoyListener.transport("http2_protocol_options"),
      "loadAssignment": EnvoyListener.endpoint(of: collectorCluster, .pipe(socket)),
    ]
  }
}
