import ConsulClient
import Model

/// Chooses between 127.0.0.1 and ::1 for the default addresses of Envoy.
struct AgentLoopback {
  /// The agent's `DebugConfig`; nil if the token may not read it.
  let configuration: Dynamic?
  /// Where this command reaches the HTTP API.
  let api: AgentAddress.Endpoint

  var isDualStack: Bool {
    if let bound = configuration?["BindAddr"]?.string { return Self.isIPv6(bound) }
    guard case .host(let host, _) = api else { return false }
    return Self.isIPv6(host)
  }

  /// ::1 only if the port listens there: `client_addr` is 127.0.0.1 by default, whatever the bind address is.
  func grpcHost(usesTLS: Bool) -> String {
    guard let listeners = configuration?[usesTLS ? "GRPCTLSAddrs" : "GRPCAddrs"]?.array?.compactMap(\.string) else {
      return isDualStack ? "::1" : "127.0.0.1"
    }
    func listens(on hosts: String...) -> Bool {
      hosts.contains { host in listeners.contains { $0.hasPrefix("tcp://\(host):") } }
    }
    guard listens(on: "[::1]", "[::]") else { return "127.0.0.1" }
    return isDualStack || !listens(on: "127.0.0.1", "0.0.0.0", "[::]") ? "::1" : "127.0.0.1"
  }

  fileprivate static func isIPv6(_ host: String) -> Bool { IPAddress(host)?.isIPv4 == false }
}

extension AgentPort {
  /// Whether Envoy's admin interface is on ::1 by default. If the agent was not asked, the address of its gRPC port decides.
  var prefersIPv6: Bool {
    guard case .socket(let place) = agent.place else { return isDualStack }
    return isDualStack || AgentLoopback.isIPv6(place.host)
  }
}
