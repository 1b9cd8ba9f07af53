import ConsulClient
import Model

/// Maintains the Secret that an operator copies to secondary datacenters. Its name and keys match those of consul-k8s.
struct FederationSecret: Sendable {
  let secrets: ServerSecrets
  let replicationToken: String
  let client: ConsulClient

  @Sendable func publish() async throws {
    let settings = secrets.settings
    let gateways = try await client.perform(APIRequest("GET", "/v1/health/service/\(settings.federationGateway)"))
    // A copy that is made before a gateway has an address would be useless, so the Secret does not exist until then.
    guard let configuration = Self.serverConfiguration(primary: settings.datacenter, gateways: try gateways.json())
    else { throw ObjectProblem("no mesh gateway has a WAN address yet; check the Service consul-mesh-gateway") }
    var wanted = ["serverConfigJSON": configuration.json]
    wanted["caCert"] = try await value(in: "ca-cert", usually: "tls.crt")
    wanted["caKey"] = try await value(in: "ca-key", usually: "tls.key")
    if settings.encryptsGossip {
      wanted["gossipEncryptionKey"] = try await value(in: "gossip-encryption-key", usually: "key")
    }
    if !replicationToken.isEmpty { wanted["replicationToken"] = replicationToken }
    try await secrets.secret("federation").values { present in
      wanted.allSatisfy { present[$0.key] == $0.value } ? nil : wanted
    }
  }

  /// The options with which a secondary datacenter's servers find the primary; nil if no gateway of the primary has a
  /// WAN address.
  static func serverConfiguration(primary: String, gateways: Dynamic) -> Dynamic? {
    let addresses = (gateways.array ?? []).compactMap { entry -> String? in
      let service = entry.member("Service")
      let wan = service.member("TaggedAddresses").member("wan")
      guard service.text("Kind") == ServiceKind.meshGateway, let port = wan.integer("Port") else { return nil }
      let host = wan.text("Address")
      return host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
    if addresses.isEmpty { return nil }
    return ["primary_datacenter": .string(primary), "primary_gateways": Dynamic(texts: Set(addresses).sorted())]
  }

  private func value(in name: String, usually key: String) async throws -> String? {
    try await secrets.secret(name).values()[secrets.key(in: name, usually: key)]
  }
}
