import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// The arguments of `builtin/ext-authz`, for one proxy.
struct ExternalAuthorization: Equatable, Sendable {
  static let name = "builtin/ext-authz"

  /// Where among the HTTP filters the service is asked.
  enum Position { case first, beforeIntentions, last }

  struct Body: Equatable {
    let maxSize: Int
    /// Whether the beginning of a larger body is sent, instead of rejecting the request.
    let allowsPartial: Bool
    let isSentAsBytes: Bool
  }

  let source: ProxyExtension
  let isGRPC: Bool
  let cluster: String
  /// For a target that is a URI: the cluster to add to the proxy's.
  private(set) var ownCluster: ProxyCluster?
  let timeout: GoDuration
  let position: Position
  let statusOnError: Int
  private(set) var body: Body?

  /// As with Envoy, only a `Required` extension rejects traffic while its service fails.
  var allowsOnError: Bool { !source.settings.required }
  var config: ExtensionArguments { ExtensionArguments(source.settings.arguments.members).at("Config") }
  var service: ExtensionArguments { config.at(isGRPC ? "GrpcService" : "HttpService") }

  /// - Throws: why the extension cannot be enforced.
  init(_ item: ProxyExtension, of snapshot: ProxySnapshot) throws(ProxyError) {
    let arguments = ExtensionArguments(item.settings.arguments.members)
    let config = arguments.at("Config")
    source = item
    isGRPC = !config.at("GrpcService").isEmpty
    let target = config.at(isGRPC ? "GrpcService" : "HttpService", "Target")
    let upstream = target.at("Service").service(from: snapshot.scope)
    if upstream.isEmpty {
      let own = try Self.cluster(at: target["URI"], isGRPC: isGRPC)
      ownCluster = own
      cluster = own.name
    } else {
      cluster = try Self.cluster(of: upstream, in: snapshot)
    }
    guard let timeout = GoDuration(target["Timeout"].isEmpty ? "1s" : target["Timeout"]) else {
      throw ProxyError("Target.Timeout is not a duration")
    }
    self.timeout = timeout
    position = try Self.position(arguments.at("InsertOptions"))
    guard let status = config["StatusOnError"].isEmpty ? 403 : Int(config["StatusOnError"]),
      (200...599).contains(status)
    else { throw ProxyError("StatusOnError is not a status from 200 to 599") }
    statusOnError = status
    let body = config.at("WithRequestBody")
    if !body.isEmpty {
      guard let size = UInt32(body["MaxRequestBytes"]), size > 0 else {
        throw ProxyError("WithRequestBody.MaxRequestBytes is not a positive number")
      }
      self.body = Body(
        maxSize: Int(size), allowsPartial: body.isOn("AllowPartialMessage"), isSentAsBytes: body.isOn("PackAsBytes"))
    }
    try checkSupport(in: snapshot)
  }

  private func checkSupport(in snapshot: ProxySnapshot) throws(ProxyError) {
    if !config["BootstrapMetadataLabelsKey"].isEmpty { throw ProxyError("BootstrapMetadataLabelsKey needs Envoy") }
    if config.value("MetadataContextNamespaces")?.array?.contains(where: { $0 != "consul" }) == true {
      throw ProxyError("MetadataContextNamespaces other than consul need Envoy")
    }
    if !service.at("AuthorizationResponse").list("DynamicMetadataFromHeaders").isEmpty {
      throw ProxyError("DynamicMetadataFromHeaders needs Envoy")
    }
    let chains = snapshot.listeners.filter { source.modifies($0, of: snapshot.kind) }.flatMap(\.allChains)
    guard isGRPC || chains.allSatisfy({ $0.http != nil }) else {
      throw ProxyError("TCP connections can be authorized only by a GrpcService")
    }
    if isGRPC {
      guard service["Authority"].isVisible else { throw ProxyError("Authority is not a host name") }
    } else {
      _ = try HTTPCheck(self) { _ in }
    }
  }

  private static func cluster(of service: String, in snapshot: ProxySnapshot) throws(ProxyError) -> String {
    let names = snapshot.clusters.filter { $0.role != .local && $0.service == service }.map(\.name)
    guard
      let name = names.first(where: {
        $0.hasPrefix(service.split(separator: "/").reversed().joined(separator: ".") + ".")
      }) ?? names.first
    else {
      throw ProxyError("\(service) is not an upstream of the proxy")
    }
    return name
  }

  private static func cluster(at uri: String, isGRPC: Bool) throws(ProxyError) -> ProxyCluster {
    guard let colon = uri.lastIndex(of: ":"), let port = UInt16(uri[uri.index(after: colon)...]) else {
      throw ProxyError("Target.URI \(uri.goQuoted) has no port")
    }
    var cluster = ProxyCluster()
    cluster.protocol = isGRPC ? "grpc" : "http"
    cluster.name = "local_ext_authz_\(cluster.protocol)_\(uri)"
    cluster.service = "local_ext_authz"
    cluster.role = .local
    cluster.discovery = .fixed
    cluster.endpoints = [ProxyEndpoint(uri[..<colon] == "localhost" ? "127.0.0.1" : String(uri[..<colon]), Int(port))]
    return cluster
  }

  private static func position(_ options: ExtensionArguments) throws(ProxyError) -> Position {
    let location = options["Location"]
    if location == "First" { return .first }
    if location == "BeforeLast" { return .last }
    let isBefore = ["", "BeforeFirstMatch", "BeforeLastMatch"].contains(location)
    guard isBefore || location == "AfterFirstMatch" || location == "AfterLastMatch" else {
      throw ProxyError("unknown Location \(location.goQuoted)")
    }
    switch options["FilterName"] {
    case "envoy.filters.http.jwt_authn": return isBefore ? .first : .beforeIntentions
    case "envoy.filters.http.rbac", "envoy.filters.network.rbac": return isBefore ? .beforeIntentions : .last
    case "envoy.filters.http.header_to_metadata": return .last
    case "", "envoy.filters.http.router", "envoy.filters.network.tcp_proxy": if isBefore { return .last }
    default: break
    }
    throw ProxyError("these InsertOptions need Envoy")
  }
}

extension ExtensionArguments {
  func isOn(_ name: String) -> Bool { ["true", "1"].contains(self[name].lowercased()) }

  /// A list of `Key` and `Value` as headers to set.
  func headers(_ name: String, onProblem: (String) -> Void) -> HeaderMutations {
    let modifiers = list(name).map { pair in
      var modifiers = HTTPHeaderModifiers()
      modifiers.set[pair["Key"]] = pair["Value"]
      return modifiers
    }
    return HeaderMutations(modifiers, onProblem: onProblem)
  }
}
