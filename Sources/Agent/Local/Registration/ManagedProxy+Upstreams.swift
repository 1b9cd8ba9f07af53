import Basics
import Model

extension ManagedProxy {
  /// The equivalent sidecar definition; nil unless this is the built-in proxy.
  var sidecar: ServiceDefinition? {
    guard command.isEmpty else { return nil }
    var definition = ServiceDefinition()
    var proxy = ConnectProxyConfig()
    proxy.config = config
    proxy.upstreams = upstreams
    if let local = config["local_service_address"]?.string.flatMap({ WebAddress("tcp://\($0)") }) {
      proxy.localServiceAddress = local.host
      proxy.localServicePort = local.port
    }
    if let address = config["bind_address"]?.string, IPAddress(address)?.isUnspecified == false {
      definition.address = address
    }
    definition.port = config["bind_port"].flatMap { Int($0.string ?? $0.json) } ?? 0
    definition.proxy = Boxed(proxy)
    return definition
  }

  /// The same proxy with all its upstreams in one list: files may define them next to its config or inside it.
  ///
  /// - Throws: `serviceInvalid` for an upstream that cannot be read.
  init(gathering proxy: ManagedProxy) throws(LocalAgentError) {
    self = proxy
    let written = config["upstreams"]
    config["upstreams"] = nil
    do {
      upstreams = try [Upstream](from: written ?? .null, DecodingContext(.configuration)) + upstreams
    } catch {
      throw .serviceInvalid("connect.proxy.config.upstreams: \(error.description)")
    }
    for index in upstreams.indices where upstreams[index].destinationType.isEmpty {
      upstreams[index].destinationType = "service"
    }
  }
}
