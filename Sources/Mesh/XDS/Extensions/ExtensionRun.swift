import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// One application of a built-in extension to a proxy's resources (Consul documentation, "Envoy extensions").
///
/// An extension's Envoy and Consul version constraints are ignored, as in Consul.
struct ExtensionRun {
  let arguments: ExtensionArguments
  /// Whether traffic stops rather than passing without the extension.
  let isRequired: Bool
  /// The upstream whose config entry lists it; "" for the proxy's own service.
  let upstream: String
  /// One of `ServiceKind`.
  let proxyKind: String
  /// The proxy's namespace. It is the default for services that are named in the arguments.
  let scope: Scope
  var messages: [EnvoyMessage]
  /// Warnings about valid settings that have no effect.
  var remarks: [String] = []

  private static let builtIn: [String: @Sendable (inout ExtensionRun) throws(ExtensionError) -> Void] = [
    "builtin/aws/lambda": { (run) throws(ExtensionError) in try run.callLambda() },
    "builtin/ext-authz": { (run) throws(ExtensionError) in try run.askForAuthorization() },
    "builtin/lua": { (run) throws(ExtensionError) in try run.runScript() },
    "builtin/otel-access-logging": { (run) throws(ExtensionError) in try run.sendAccessLogs() },
    "builtin/property-override": { (run) throws(ExtensionError) in try run.overrideProperties() },
    "builtin/wasm": { (run) throws(ExtensionError) in try run.runPlugin() },
    LocalRateLimit.name: { (run) throws(ExtensionError) in try run.limitRate() },
    FaultInjection.name: { (run) throws(ExtensionError) in try run.injectFaults() },
  ]

  /// Applies the extension to the messages.
  init(_ item: ProxyExtension, on messages: [EnvoyMessage], proxyKind: String, in scope: Scope) throws(ExtensionError) {
    arguments = ExtensionArguments(item.settings.arguments.members)
    isRequired = item.settings.required
    upstream = item.upstream
    self.proxyKind = proxyKind
    self.scope = scope
    self.messages = messages
    guard let change = Self.builtIn[item.settings.name] else { throw ExtensionError("there is no such extension") }
    try change(&self)
  }

  // MARK: Listeners

  /// Modifies the filters of every inbound or outbound chain.
  mutating func changeChains(
    _ side: String, _ change: (inout FilterChain) throws(ExtensionError) -> Void
  ) throws(ExtensionError) {
    for index in messages.indices where messages[index].type == .listener && isOn(side, messages[index]) {
      try messages[index].changeChains(change)
    }
  }

  /// Adds a filter in front of the router of every inbound HTTP chain.
  ///
  /// - Parameter consequence: ends the warning if there is no such chain.
  mutating func addToInboundRequests(_ filter: Dynamic, otherwise consequence: String) throws(ExtensionError) {
    var isApplied = false
    try changeChains("inbound") { (chain) throws(ExtensionError) in
      guard chain.isHTTP else { return }
      try chain.insert(filter)
      isApplied = true
    }
    if !isApplied { remarks.append("the service does not speak HTTP, so \(consequence)") }
  }

  /// The listeners of an API gateway have no direction. Extensions do not apply to exposed paths.
  func isOn(_ side: String, _ message: EnvoyMessage) -> Bool {
    if proxyKind == ServiceKind.apiGateway, message.type == .listener { return true }
    return message.direction.rawValue == (side.isEmpty ? "inbound" : side) && !message.name.hasPrefix("exposed_path_")
  }

  // MARK: Clusters

  /// The cluster of an upstream of the proxy.
  func cluster(of service: String) throws(ExtensionError) -> String {
    let clusters = messages.filter { $0.type == .cluster && $0.direction == .outbound && $0.upstream == service }
    guard let cluster = clusters.first(where: { $0.name.hasPrefix(service + ".") }) ?? clusters.first else {
      throw ExtensionError("\(service) is not an upstream of the proxy")
    }
    return cluster.name
  }

  /// The cluster for a `Target`: an upstream's, or a new one called `name` for a process on the proxy's host.
  mutating func cluster(
    _ target: ExtensionArguments, _ name: String, speaksGRPC: Bool
  ) throws(ExtensionError) -> String {
    let service = target.at("Service").service(from: scope)
    if !service.isEmpty { return try cluster(of: service) }
    let address = target["URI"]
    guard let colon = address.lastIndex(of: ":"), let port = Int(address[address.index(after: colon)...]) else {
      throw ExtensionError("Target.URI \(address.goQuoted) has no port")
    }
    let host = address[..<colon] == "localhost" ? "127.0.0.1" : String(address[..<colon])
    messages.removeAll { $0.type == .cluster && $0.name == name }
    let message: Dynamic = [
      "name": .string(name), "type": "STATIC",
      "loadAssignment": .assignment([ProxyEndpoint(host, port)], of: name),
      "typedExtensionProtocolOptions": speaksGRPC ? Self.http2 : .null,
    ]
    messages.append(EnvoyMessage(.cluster, name, message, direction: .unspecified))
    return name
  }

  private static let http2: Dynamic = [
    "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": .typed(
      "upstreams.http.v3.HttpProtocolOptions", ["explicitHttpConfig": ["http2ProtocolOptions": [:]]])
  ]
}

/// Why an extension cannot be applied.
struct ExtensionError: Error, Equatable, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
