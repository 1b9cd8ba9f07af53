import AsyncHTTPClient
import Basics
import Model
import NIOSSL
import ProconsulAuthentication
import ProconsulCloudJoin

/// The HTTP clients of one run of a query: one for each way to connect, so that pages share a connection.
actor DiscoveryClients {
  private var clients: [(route: ConnectionRoute, trust: OutboundRequest.Trust, client: HTTPClient)] = []

  func send(_ request: OutboundRequest, by route: ConnectionRoute) async throws(OutboundFailure) -> OutboundResponse {
    var request = request
    var settings = ProviderClient.configuration(try Self.tls(route, request.trust))
    // The client verifies the host of the URL. So that becomes the expected name, and is mapped back to the real host.
    if let name = route.serverName, let address = WebAddress(request.url), address.isSecure {
      request.url = "https://\(HostAndPort.join(name, address.port))\(address.target)"
      settings.dnsOverride = [name: address.host]
    }
    if let proxy = route.proxy {
      let authorization = proxy.credentials.map { HTTPClient.Authorization.basic(credentials: $0.revealed) }
      settings.proxy = .server(host: proxy.host, port: proxy.port, authorization: authorization)
    }
    switch await ProviderClient.ask(request, through: client(route, request.trust, settings)) {
    case .success(let response): return response
    case .failure(let failure):
      guard let proxy = route.proxy else { throw failure }
      throw OutboundFailure("through the proxy \(HostAndPort.join(proxy.host, proxy.port)): \(failure.reason)")
    }
  }

  func close() async {
    let open = clients
    clients = []
    // Fails only if already shut down.
    for entry in open { try? await entry.client.shutdown() }
  }

  private func client(_ route: ConnectionRoute, _ trust: OutboundRequest.Trust, _ settings: HTTPClient.Configuration)
    -> HTTPClient
  {
    if let known = clients.first(where: { $0.route == route && $0.trust == trust }) { return known.client }
    let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: settings)
    clients.append((route, trust, client))
    return client
  }

  private static func tls(_ route: ConnectionRoute, _ trust: OutboundRequest.Trust) throws(OutboundFailure)
    -> TLSConfiguration
  {
    var tls = TLSConfiguration.makeClientConfiguration()
    if !route.verifiesServer { tls.certificateVerification = .none }
    if case .authorities(let pem) = trust { tls.trustRoots = .certificates(try certificates(pem, "the CA")) }
    if let identity = route.identity {
      tls.certificateChain = try certificates(identity.certificate, "the client certificate").map { .certificate($0) }
      guard let key = try? NIOSSLPrivateKey(bytes: Array(identity.key.revealed.utf8), format: .pem) else {
        throw OutboundFailure("the client key is not an unencrypted key in PEM")
      }
      tls.privateKey = .privateKey(key)
    }
    return tls
  }

  private static func certificates(_ pem: String, _ what: String) throws(OutboundFailure) -> [NIOSSLCertificate] {
    guard !pem.isEmpty, let found = try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)), !found.isEmpty else {
      throw OutboundFailure("\(what) is not a certificate in PEM")
    }
    return found
  }
}
