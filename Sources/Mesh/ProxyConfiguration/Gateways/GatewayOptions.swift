import Model
import ProconsulProxySpec

/// What the opaque `Config` of a gateway says beside `ProxyOptions`. Consul documents the names with Envoy; the older ones are of
/// the time when only mesh gateways had them.
struct GatewayOptions: Record {
  /// Milliseconds; what resolvers say goes before.
  var connectTimeoutMs = 0
  /// Whether the gateway also listens at its tagged addresses.
  var bindTaggedAddresses = false
  /// More places to listen at, by the names of their listeners.
  var bindAddresses: [String: ServiceAddress] = [:]
  /// Whether it does not listen at the address of its registration.
  var noDefaultBind = false
  /// `STRICT_DNS` or `LOGICAL_DNS`.
  var dnsDiscoveryType = ""
  /// Whether `keepAlive` holds for connections that leave the mesh or the datacenter.
  var enableKeepAlive = false
  var keepAlive = TCPKeepAlive()

  /// The settings that say where the gateway listens.
  static let binding = ["bind_addresses", "no_default_bind", "bind_tagged_addresses"].flatMap {
    ["envoy_gateway_\($0)", "envoy_mesh_gateway_\($0)"]
  }

  static let schema = Schema<GatewayOptions>("GatewayOptions") {
    $0.field("ConnectTimeoutMs", \.connectTimeoutMs)
    $0.field(
      "EnvoyGatewayBindTaggedAddresses", \.bindTaggedAddresses, aliases: ["EnvoyMeshGatewayBindTaggedAddresses"])
    $0.field("EnvoyGatewayBindAddresses", \.bindAddresses, aliases: ["EnvoyMeshGatewayBindAddresses"])
    $0.field("EnvoyGatewayNoDefaultBind", \.noDefaultBind, aliases: ["EnvoyMeshGatewayNoDefaultBind"])
    $0.field("EnvoyDNSDiscoveryType", \.dnsDiscoveryType)
    $0.field("EnvoyGatewayRemoteTCPEnableKeepalive", \.enableKeepAlive)
    $0.embed(\.keepAlive, prefix: "EnvoyGatewayRemoteTCPKeepalive")
  }
}
