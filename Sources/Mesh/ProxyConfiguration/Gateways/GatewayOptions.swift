import Model
import ProconsulProxySpec

/// The gateway options in an opaque `Config`, in addition to `ProxyOptions`. The aliases date from when only mesh
/// gateways had them.
struct GatewayOptions: Record {
  /// Milliseconds. A resolver's timeout takes precedence.
  var connectTimeoutMs = 0
  /// Whether the gateway also listens at its tagged addresses.
  var bindTaggedAddresses = false
  /// Additional bind addresses, by listener name.
  var bindAddresses: [String: ServiceAddress] = [:]
  /// Whether to skip the address of the registration.
  var noDefaultBind = false
  /// `STRICT_DNS` or `LOGICAL_DNS`.
  var dnsDiscoveryType = ""
  /// Whether `keepAlive` applies to connections that leave the mesh or the datacenter.
  var enableKeepAlive = false
  var keepAlive = TCPKeepAlive()
  /// For API gateways: whether to hide the `server` and `x-envoy-…` headers. It takes precedence over `serverHeaderName`.
  var suppressEnvoyHeaders = false
  /// For API gateways: the value of the `server` header.
  var serverHeaderName = ""

  /// The options that determine where the gateway listens.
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
    $0.field("EnvoySuppressEnvoyHeaders", \.suppressEnvoyHeaders)
    $0.field("EnvoyServerHeaderName", \.serverHeaderName)
    $0.embed(\.keepAlive, prefix: "EnvoyGatewayRemoteTCPKeepalive")
  }
}
