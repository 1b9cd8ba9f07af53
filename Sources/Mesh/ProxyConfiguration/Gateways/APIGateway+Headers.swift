import Model
import ProconsulProxySpec

/// What an API gateway reveals about the proxies: the options `envoy_suppress_envoy_headers` and `envoy_server_header_name`.
///
/// The sidecars behind the gateway add such headers too, so its routes also remove or replace those of responses.
struct ProxyHeaders: Equatable {
  private(set) var problems: [String] = []
  private let areSuppressed: Bool
  /// "" keeps the header as it is.
  private var serverName = ""

  init(_ gateway: Gateway) {
    let option = "envoy_server_header_name"
    let config = gateway.registration.service.proxy.value.config
    if let problem = GatewayOptions.problem(about: ["envoy_suppress_envoy_headers", option], in: config) {
      problems.append(problem)
    }
    areSuppressed = gateway.options.suppressEnvoyHeaders
    if areSuppressed { return }
    let name = gateway.options.serverHeaderName
    // In a route, `%` begins one of Envoy's variables.
    if name.utf8.count <= 256, name.utf8.allSatisfy({ (32..<127).contains($0) && $0 != UInt8(ascii: "%") }) {
      serverName = name
    } else {
      problems.append("\(option) is ignored; use at most 256 printable ASCII characters, without %")
    }
  }

  func apply(to chain: inout ListenerChain) {
    chain.http?.suppressesProxyHeaders = areSuppressed
    chain.http?.serverName = serverName
  }

  func applied(to host: VirtualHost) -> VirtualHost {
    var host = host
    if areSuppressed {
      host.requestHeaders = HTTPHeaderModifiers()
      host.requestHeaders?.remove = ["x-envoy-original-path"]
      host.responseHeaders = HTTPHeaderModifiers()
      host.responseHeaders?.remove = ["server", "x-envoy-upstream-service-time"]
    } else if !serverName.isEmpty {
      host.responseHeaders = HTTPHeaderModifiers()
      host.responseHeaders?.set["server"] = serverName
    }
    return host
  }
}
