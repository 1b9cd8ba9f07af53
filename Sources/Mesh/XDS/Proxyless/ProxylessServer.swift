import Basics
import Model
package import ProconsulEnvoyMessages
package import ProconsulProxySpec

/// A gRPC server that enforces intentions itself (gRFCs A36 and A41). It asks for the listener `server/SERVICE/HOST:PORT`.
package struct ProxylessServer: Sendable, Hashable {
  package let service: String
  private let name: String
  private let host: String
  private let port: Int

  /// Returns nil if the name does not have the form `server/SERVICE/HOST:PORT`.
  package init?(listener name: String) {
    let parts = name.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 3, parts[0] == "server", !["", "*"].contains(parts[1]), let address = HostAndPort(parts[2]),
      let port = address.portNumber(or: nil)
    else { return nil }
    self.name = name
    service = parts[1]
    host = address.host
    self.port = port
  }

  /// - Parameter omit: called for each intention that gRPC cannot enforce. Such an intention denies instead.
  package func listener(
    admitting callers: CallerPolicy, in trustDomain: String, _ provider: CertificateProvider, omit: (String) -> Void
  ) throws(EnvoyMessageError) -> EnvoyResource {
    var enforced = callers
    for (index, intention) in callers.intentions.enumerated() where !intention.isEnforceableByGRPC {
      omit("the intention for \(intention.source.label) depends on headers or a JWT, so all its calls are denied")
      enforced.intentions[index].action = IntentionAction.deny.rawValue
      enforced.intentions[index].permissions = []
      enforced.intentions[index].jwt = nil
    }
    var snapshot = ProxySnapshot()
    snapshot.trustDomain = trustDomain
    // Intentions do not cover agents, mesh gateways that forward for peers, or connections without TLS.
    let isService: Dynamic = ["safeRegex": ["regex": .string("^spiffe://\(trustDomain)(/ap/[^/]+)?/ns/.+$")]]
    let services: Dynamic = [
      "permissions": [["any": true]], "principals": [["authenticated": ["principalName": isService]]],
    ]
    let filters = [Self.allowing(["policies": ["services": services]])] + Translation(snapshot).requestRules(enforced)
    return try EnvoyResource(.listener, name, encoding: message(filters, tls: provider.serverTLS))
  }

  /// A listener that denies every call. Deleting the listener is not enough, because a server may keep using its last
  /// one (gRFC A88).
  package var closedListener: EnvoyResource? {
    try? EnvoyResource(.listener, name, encoding: message([Self.allowing([:])], tls: nil))
  }

  private static func allowing(_ rules: Dynamic) -> Dynamic {
    .part("consul.callers", "filters.http.rbac.v3.RBAC", ["rules": rules])
  }

  private func message(_ filters: [Dynamic], tls: Dynamic?) -> Dynamic {
    let route: Dynamic = ["match": ["prefix": ""], "nonForwardingAction": [:]]
    let manager = Dynamic.part(
      "envoy.filters.network.http_connection_manager",
      "filters.network.http_connection_manager.v3.HttpConnectionManager",
      [
        "routeConfig": [
          "name": .string(name), "virtualHosts": [["name": .string(service), "domains": ["*"], "routes": [route]]],
        ],
        "httpFilters": .array(filters + [.part("envoy.filters.http.router", "filters.http.router.v3.Router")]),
      ])
    return [
      "name": .string(name), "trafficDirection": "INBOUND",
      "address": ["socketAddress": ["address": .string(host), "portValue": .int(Int64(port))]],
      "filterChains": [.message(["name": .string(service), "filters": [manager], "transportSocket": tls])],
    ]
  }
}

extension Intention {
  /// gRPC does not verify JWTs. It also rejects rules on some headers, and reads other headers in a way that lets a
  /// caller evade a denial.
  fileprivate var isEnforceableByGRPC: Bool {
    jwt?.providers.isEmpty != false
      && permissions.allSatisfy { $0.jwt?.providers.isEmpty != false && $0.http?.header.isEmpty != false }
  }
}
