import Model
import NIOCore
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct TimeoutTests {
  @Test(
    arguments: Wire.http,
    [("", 15000), (#""RequestTimeout":"300ms""#, 300), (#""RequestTimeout":"7.5s""#, 7500)] as [(String, Int64)])
  func `A request times out to the millisecond`(wire: Wire, row: (handling: String, milliseconds: Int64)) throws {
    let proxy = try TestProxy(wire) { try $0.setHandling(row.handling) }
    let client = try proxy.request()
    proxy.advance(by: .milliseconds(row.milliseconds - 1))
    #expect(client.status == nil)
    proxy.advance(by: .milliseconds(1))
    #expect(client.status == 504)
    #expect(proxy.requests.map(\.failure) == [.cancelled])
  }

  @Test(arguments: Wire.http)
  func `The request timeout starts when the upload is complete`(wire: Wire) throws {
    let proxy = try TestProxy(wire)
    let client = try proxy.request("POST", ends: false)
    proxy.advance(by: .seconds(60))
    client.send(body: "late")
    proxy.advance(by: .seconds(14))
    #expect(client.status == nil)
    proxy.advance(by: .seconds(1))
    #expect(client.status == 504)
  }

  @Test(arguments: Wire.http)
  func `A slow try is retried, but a slow body is not`(wire: Wire) throws {
    let proxy = try TestProxy(wire, instances: 2) { snapshot in
      try snapshot.setHandling(#""RetryOn":["5xx"],"NumRetries":5"#)
      snapshot.chain.http?.builtIn.perTryTimeoutMs = 100
    }
    let client = try proxy.request()
    proxy.advance(by: .milliseconds(125))
    try #require(proxy.requests.map(\.failure) == [.cancelled, nil])
    proxy.requests[1].respond(ends: false)
    proxy.advance(by: .seconds(5))
    proxy.requests[1].send(body: "done")
    #expect(client.body == "done" && client.isComplete)
  }

  @Test(arguments: Wire.http)
  func `A stream times out only while it is idle`(wire: Wire) throws {
    let proxy = try TestProxy(wire) { try $0.setHandling(#""IdleTimeout":"5s""#) }
    let client = try proxy.request("POST", ends: false)
    for _ in 0..<3 {
      proxy.advance(by: .seconds(5))
      client.send(body: "more", ends: false)
    }
    #expect(client.status == nil)
    proxy.advance(by: .seconds(7))
    #expect(client.status == 408)
  }

  @Test(arguments: Wire.http)
  func `Each try to connect gets the connect timeout`(wire: Wire) throws {
    let proxy = try TestProxy(wire) { $0.cluster.connectTimeout = .seconds(1) }
    proxy.dialOutcomes[1] = .hanging
    let client = try proxy.request()
    proxy.advance(by: .milliseconds(2999))
    #expect(client.status == nil && proxy.dialedPorts.count == 3)
    proxy.advance(by: .milliseconds(1))
    #expect(client.status == 503)
    proxy.advance(by: .seconds(2))
    #expect(proxy.worker.clusters["api"]?.breakers.connections.hasReached(1) == false)
  }

  @Test(arguments: [(Wire.http1, "GET / HT", 10), (.http1, "", 120), (.tcp, "data", 3600)] as [(Wire, String, Int64)])
  func `A silent client is disconnected`(wire: Wire, sent: String, seconds: Int64) throws {
    let proxy = try TestProxy(wire)
    let client = try proxy.connect()
    client.send(sent)
    proxy.advance(by: .seconds(seconds))
    #expect(!client.sawEOF)
    proxy.advance(by: .seconds(1))
    #expect(client.sawEOF)
  }

  @Test func `A client that starts no TLS handshake is disconnected and counted`() throws {
    let proxy = try TestProxy(.tcp) { try $0.requireMutualTLS(TestCA()) }
    let client = try proxy.connect()
    proxy.advance(by: .seconds(10))
    #expect(!client.sawEOF)
    proxy.advance(by: .seconds(1))
    #expect(client.sawEOF && proxy.worker.rejections == [.slowCaller: 1])
  }
}
