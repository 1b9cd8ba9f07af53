import Model
import NIOCore
import NIOSSL
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct MutualTLSTests {
  private let ca: TestCA
  private let web: NIOSSLContext

  init() throws {
    ca = try TestCA()
    web = try ca.context(of: "web", isServer: false)
  }

  @Test(arguments: [("allow", true), ("deny", false)])
  func `Intentions decide before an instance is dialed`(action: String, isAllowed: Bool) throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(ca, action: action) }
    #expect(try proxy.connect(tls: web).sawEOF == !isAllowed)
    #expect(proxy.dialedPorts.isEmpty == !isAllowed)
  }

  /// The client has the TLS library's default curves, which lack P-521.
  @Test(arguments: [(["P-521"], false), (["P-521", "X25519"], true), (["X25519MLKEM768"], true), (["P-1"], false)])
  func `Only the listed curves are accepted`(curves: [String], connects: Bool) throws {
    let proxy = try TestProxy(.tcp) { snapshot in
      try snapshot.requireMutualTLS(ca)
      snapshot.chain.tls?.versions.ecdhCurves = curves
    }
    var client = web.configuration
    client.curves = nil
    _ = try proxy.connect(tls: NIOSSLContext(configuration: client))
    #expect(proxy.dialedPorts.isEmpty == !connects)
  }

  @Test func `A certificate that has expired by the proxy's clock is rejected`() throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(ca) }
    proxy.unixSeconds += 2 * 86400
    #expect(try proxy.connect(tls: web).sawEOF)
    #expect(proxy.worker.rejections == [.handshake: 1])
  }

  @Test func `A new denial closes an open TCP connection, and other changes do not`() throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(ca) }
    let client = try proxy.connect(tls: web)
    try proxy.reconfigure { try $0.requireMutualTLS(ca) }
    #expect(!client.sawEOF)
    try proxy.reconfigure { try $0.setIntentions("") }
    #expect(client.sawEOF)
  }

  @Test(arguments: Wire.http)
  func `A new denial ends just the requests in flight that it covers`(wire: Wire) throws {
    let proxy = try TestProxy(wire) { try $0.requireMutualTLS(ca) }
    let clients = try ["/public", "/admin"].map { try proxy.request("GET", $0, tls: web) }
    try proxy.reconfigure {
      try $0.setIntentions(#"{"SourceName":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/public"}}]}"#)
    }
    #expect(clients.map(\.status) == [nil, 403])
    #expect(proxy.requests.map(\.failure) == [nil, .cancelled])
  }

  @Test func `A new denial closes a WebSocket`() throws {
    let proxy = try TestProxy(.http1) { try $0.requireMutualTLS(ca) }
    proxy.hasRawUpstreams = true
    let client = try proxy.connect(tls: web)
    client.send("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    proxy.rawUpstreams.first?.send("HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    try proxy.reconfigure { try $0.requireMutualTLS(ca) }
    #expect(client.text.hasPrefix("HTTP/1.1 101 ") && !client.sawEOF)
    try proxy.reconfigure { try $0.setIntentions("") }
    #expect(client.sawEOF)
  }

  @Test(arguments: [("api", true), ("web", false)])
  func `Only the service itself may tap its proxy`(service: String, isAllowed: Bool) throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(ca) }
    let tap = try proxy.connect(tls: ca.context(of: service, isServer: false, protocols: [Tap.applicationProtocol]))
    #expect(tap.text == (isAllowed ? "\n" : ""))
    #expect(tap.sawEOF == !isAllowed)
  }

  @Test(arguments: [("db", true), ("impostor", false)])
  func `Bytes reach only an instance with the expected identity`(service: String, isAccepted: Bool) throws {
    let proxy = try TestProxy(.tcp) { snapshot in
      snapshot.identity = try ca.identity(of: "api")
      snapshot.cluster.tls = ClusterTLS()
      snapshot.cluster.tls?.identities = [TestCA.uri(of: "db")]
    }
    proxy.upstreamTLS = try ca.context(of: service, isServer: true)
    try proxy.connect().send("secret")
    #expect(proxy.rawUpstreams.map(\.text) == (isAccepted ? ["secret"] : ["", "", ""]))
  }
}
