import Model
import ProconsulProxySpec

/// On a dual-stack host, an application may use either loopback address. Wherever the registration names no address, the sidecar
/// therefore serves both.
extension Sidecar {
  /// The endpoint of the sidecar's own service.
  func localEndpoint(port: Int) -> ProxyEndpoint {
    guard proxy.localServiceAddress.isEmpty else { return ProxyEndpoint(proxy.localServiceAddress, port) }
    var endpoint = ProxyEndpoint("127.0.0.1", port)
    if registration.isDualStack { endpoint.fallbackAddress = "::1" }
    return endpoint
  }

  /// The listeners of an upstream that has a port or socket of its own.
  func listeners(of plan: UpstreamPlan, _ filterChain: ListenerChain, envoyJSON: String) -> [ProxyListener] {
    let listener = plan.listener(filterChain, envoyJSON: envoyJSON)
    // A custom listener has its own address.
    let usesDefault = plan.upstream.localBindAddress.isEmpty && listener.socketPath.isEmpty && envoyJSON.isEmpty
    return usesDefault ? onEachLoopback(listener) : [listener]
  }

  /// A listener on 127.0.0.1, and its copy on ::1 unless an upstream listens there.
  func onEachLoopback(_ listener: ProxyListener) -> [ProxyListener] {
    guard registration.isDualStack else { return [listener] }
    let isTaken = proxy.upstreams.contains {
      $0.localBindPort == listener.port && IPAddress($0.localBindAddress)?.isIPv4 == false
    }
    var copy = listener
    copy.address = "::1"
    return isTaken ? [listener] : [listener, copy]
  }

  /// The addresses at which the application calls a service.
  func virtualAddresses(of chain: CompiledDiscoveryChain) -> [String] {
    virtualAddresses(chain.autoVirtualIPs.addresses ?? []) + (chain.manualVirtualIPs.addresses ?? [])
  }

  /// - Parameter assigned: the addresses that the servers have assigned to a service or port.
  func virtualAddresses(_ assigned: [String]) -> [String] {
    let ipv4 = assigned.filter { IPAddress($0)?.isIPv4 == true }
    guard registration.isDualStack, let ipv6 = VirtualAddressRange.ipv6(of: assigned) else { return ipv4 }
    return ipv4 + [ipv6.description]
  }
}
