import Model
import NIOSSL
import ProconsulProxySpec
import Testing
@testable import ProconsulDataPlane

/// The test plays the other proxy, with the frames of docs/internals/proxy.md.
@Suite struct PersistentConnectionTests {
  private let ca: TestCA
  private let open = "\u{1}\0\0\0"
  private let accept = "\u{2}\0\0\0"
  private let end = "\u{3}\0\0\0"
  private let ready = "\u{4}\0\0\0"

  init() throws { ca = try TestCA() }

  private func context(of service: String, isServer: Bool) throws -> NIOSSLContext {
    try ca.context(of: service, isServer: isServer, protocols: [PersistentConnection.applicationProtocol])
  }

  @Test(arguments: [false, true])
  func `A callee begins another tunnel only while the caller's certificate is valid`(hasExpired: Bool) throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(ca) }
    let caller = try proxy.connect(tls: context(of: "web", isServer: false))
    caller.send(end)
    proxy.rawUpstreams.first?.halfClose()
    try #require(caller.text == end + ready)

    if hasExpired { proxy.unixSeconds += 2 * 86400 }
    caller.send(open)
    #expect(caller.text == end + ready + (hasExpired ? "" : accept))
    #expect(caller.sawEOF == hasExpired)
    #expect(proxy.dialedPorts.count == (hasExpired ? 1 : 2))
  }

  @Test(arguments: [false, true])
  func `A caller asks for another tunnel only while the callee's certificate is valid`(hasExpired: Bool) throws {
    let proxy = try TestProxy(.tcp) { snapshot in
      snapshot.identity = try ca.identity(of: "api")
      snapshot.cluster.source = EndpointSource()
      snapshot.cluster.tls = ClusterTLS()
      snapshot.cluster.tls?.identities = [TestCA.uri(of: "db")]
    }
    proxy.upstreamTLS = try context(of: "db", isServer: true)
    try proxy.connect().halfClose()
    let callee = try #require(proxy.rawUpstreams.first)
    callee.send(end + ready)

    if hasExpired { proxy.unixSeconds += 2 * 86400 }
    _ = try proxy.connect()
    #expect(callee.text == end + (hasExpired ? "" : open))
    #expect(callee.sawEOF == hasExpired)
  }
}
