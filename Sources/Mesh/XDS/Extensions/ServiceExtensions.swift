import Model
import ProconsulMeshRules

// Extensions that call another service.

extension ExtensionRun {
  /// `builtin/ext-authz`: another service decides which requests or connections pass.
  mutating func askForAuthorization() throws(ExtensionError) {
    let config = arguments.at("Config")
    let isGRPC = !config.at("GrpcService").isEmpty
    let service = config.at(isGRPC ? "GrpcService" : "HttpService")
    let cluster = try cluster(service.at("Target"), "local_ext_authz", speaksGRPC: isGRPC)
    let grpc = isGRPC ? try Dynamic.grpcService(service, cluster) : nil
    let common = Dynamic.message([
      "grpcService": grpc,
      "statPrefix": .text(config["StatPrefix"]) ?? "response",
      "failureModeAllow": .flag(!isRequired),
      "includePeerCertificate": .flag(config.flag("IncludePeerCertificate")),
      "bootstrapMetadataLabelsKey": .text(config["BootstrapMetadataLabelsKey"]),
      "transportApiVersion": "V3",
    ])
    let namespaces: [Dynamic] = config.value("MetadataContextNamespaces")?.array ?? []
    let body = config.at("WithRequestBody")
    let requests = common.with([
      "httpService": isGRPC ? nil : try Self.httpService(service, cluster),
      "clearRouteCache": .flag(config.flag("ClearRouteCache")),
      "metadataContextNamespaces": .array(["consul"] + namespaces.filter { $0 != "consul" }),
      "statusOnError": config.value("StatusOnError").map { ["code": $0] },
      "withRequestBody": body.isEmpty
        ? nil
        : .message([
          "maxRequestBytes": body.value("MaxRequestBytes"),
          "allowPartialMessage": .flag(body.flag("AllowPartialMessage")),
          "packAsBytes": .flag(body.flag("PackAsBytes")),
        ]),
    ])
    let options = arguments.at("InsertOptions")
    let place = FilterPlace(location: options["Location"], filter: options["FilterName"])
    try changeChains(arguments["ListenerType"]) { (chain) throws(ExtensionError) in
      if !chain.isHTTP, !isGRPC { throw ExtensionError("TCP connections can be authorized only by a GrpcService") }
      let side = chain.isHTTP ? "http" : "network"
      var settings = chain.isHTTP ? requests : common
      settings.set("@type", .string("type.googleapis.com/envoy.extensions.filters.\(side).ext_authz.v3.ExtAuthz"))
      try chain.insert(["name": .string("envoy.filters.\(side).ext_authz"), "typedConfig": settings], place)
    }
  }

  private static func httpService(_ service: ExtensionArguments, _ cluster: String) throws(ExtensionError) -> Dynamic {
    let request = service.at("AuthorizationRequest")
    let response = service.at("AuthorizationResponse")
    return .message([
      // Envoy requires a timeout here.
      "serverUri": [
        "uri": .string(cluster), "cluster": .string(cluster),
        "timeout": try .time(service.at("Target")["Timeout"], default: "1s"),
      ],
      "pathPrefix": .text(service["PathPrefix"]),
      "authorizationRequest": request.isEmpty
        ? nil
        : .message([
          "allowedHeaders": .matchers(request.list("AllowedHeaders")),
          "headersToAdd": .pairs(request.list("HeadersToAdd")),
        ]),
      "authorizationResponse": response.isEmpty
        ? nil
        : .message([
          "allowedUpstreamHeaders": .matchers(response.list("AllowedUpstreamHeaders")),
          "allowedUpstreamHeadersToAppend": .matchers(response.list("AllowedUpstreamHeadersToAppend")),
          "allowedClientHeaders": .matchers(response.list("AllowedClientHeaders")),
          "allowedClientHeadersOnSuccess": .matchers(response.list("AllowedClientHeadersOnSuccess")),
          "dynamicMetadataFromHeaders": .matchers(response.list("DynamicMetadataFromHeaders")),
        ]),
    ])
  }

  /// `builtin/otel-access-logging`: sends access logs to an OpenTelemetry collector.
  mutating func sendAccessLogs() throws(ExtensionError) {
    let config = arguments.at("Config")
    let service = config.at("GrpcService")
    let cluster = try cluster(service.at("Target"), "local_access_log", speaksGRPC: true)
    let side = arguments["ListenerType"].isEmpty ? "inbound" : arguments["ListenerType"]
    let interval = config["BufferFlushInterval"]
    let log = Dynamic.part(
      "envoy.access_loggers.open_telemetry", "access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig",
      [
        "commonConfig": .message([
          "logName": .text(config["LogName"]) ?? .string(side),
          "grpcService": try .grpcService(service, cluster),
          "transportApiVersion": "V3",
          "bufferFlushInterval": interval.isEmpty ? nil : try .time(interval, default: ""),
          "bufferSizeBytes": config.value("BufferSizeBytes") ?? 0,
          "filterStateObjectsToLog": config.value("FilterStateObjectsToLog"),
          "grpcStreamRetryPolicy": try .retries(config.at("RetryPolicy")),
        ]),
        "body": config.value("Body").map(\.telemetryValue),
        "attributes": (config.value("Attributes") ?? [:]).telemetryPairs,
        "resourceAttributes": (config.value("ResourceAttributes") ?? [:]).telemetryPairs,
      ])
    try changeChains(side) { (chain) throws(ExtensionError) in
      chain.forwarding.set("accessLog", .array((chain.forwarding["accessLog"]?.array ?? []) + [log]))
    }
  }
}

// MARK: Parts

extension ExtensionArguments {
  fileprivate func flag(_ name: String) -> Bool { ["true", "1"].contains(self[name].lowercased()) }
}

extension Dynamic {
  fileprivate static func grpcService(
    _ service: ExtensionArguments, _ cluster: String
  ) throws(ExtensionError) -> Dynamic {
    let timeout = service.at("Target")["Timeout"]
    return .message([
      "envoyGrpc": .message(["clusterName": .string(cluster), "authority": .text(service["Authority"])]),
      "timeout": timeout.isEmpty ? nil : try .time(timeout, default: ""),
      "initialMetadata": .pairs(service.list("InitialMetadata")),
    ])
  }

  /// Parses a user-supplied duration.
  static func time(_ text: String, default assumed: String) throws(ExtensionError) -> Dynamic {
    guard let time = GoDuration(text.isEmpty ? assumed : text) else {
      throw ExtensionError("\(text.goQuoted) is not a duration")
    }
    return .duration(time)
  }

  /// The value as an OpenTelemetry `AnyValue`.
  fileprivate var telemetryValue: Dynamic {
    switch self {
    case .null: [:]
    case .bool: ["boolValue": self]
    case .string: ["stringValue": self]
    case .array(let elements): ["arrayValue": ["values": .array(elements.map(\.telemetryValue))]]
    case .object: ["kvlistValue": telemetryPairs]
    case .int, .uint, .double: int.map { ["intValue": .string(String($0))] } ?? ["doubleValue": self]
    }
  }

  fileprivate var telemetryPairs: Dynamic {
    let pairs = (object ?? DynamicObject()).members.sorted { bytewiseLess($0.key, $1.key) }
    return pairs.isEmpty
      ? [:] : ["values": .array(pairs.map { ["key": .string($0.key), "value": $0.value.telemetryValue] })]
  }
}

extension Optional where Wrapped == Dynamic {
  static func retries(_ policy: ExtensionArguments) throws(ExtensionError) -> Dynamic? {
    if policy.isEmpty { return nil }
    let pause = policy.at("RetryBackOff")
    return .message([
      "retryBackOff": [
        "baseInterval": try .time(pause["BaseInterval"], default: "1s"),
        "maxInterval": try .time(pause["MaxInterval"], default: "10s"),
      ],
      "numRetries": policy.value("NumRetries"),
    ])
  }

  fileprivate static func pairs(_ pairs: [ExtensionArguments]) -> Dynamic? {
    .list(pairs.map { ["key": .string($0["Key"]), "value": .string($0["Value"])] })
  }

  fileprivate static func matchers(_ rules: [ExtensionArguments]) -> Dynamic? {
    if rules.isEmpty { return nil }
    let patterns = rules.map { rule -> Dynamic in
      .message([
        "exact": .text(rule["Exact"]), "prefix": .text(rule["Prefix"]), "suffix": .text(rule["Suffix"]),
        "contains": .text(rule["Contains"]),
        "safeRegex": rule["SafeRegex"].isEmpty ? nil : ["regex": .string(rule["SafeRegex"])],
        "ignoreCase": .flag(rule.flag("IgnoreCase")),
      ])
    }
    return ["patterns": .array(patterns)]
  }
}
