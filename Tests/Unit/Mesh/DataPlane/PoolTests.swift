import NIOCore
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct PoolTests {
  @Test(arguments: Wire.http)
  func `Consecutive requests share a connection until it has been idle for a minute`(wire: Wire) throws {
    let proxy = try TestProxy(wire)
    for _ in 0..<3 {
      try proxy.request()
      proxy.requests.last?.respond()
      proxy.advance(by: .seconds(60))
    }
    #expect(proxy.requests.count == 3 && proxy.dialedPorts == [1] && proxy.openUpstreamCount == 1)
    proxy.advance(by: .seconds(1))
    #expect(proxy.openUpstreamCount == 0)
  }

  @Test(arguments: [(Wire.http1, 3, 3), (.http2, 3, 1), (.http2, HTTP2Connection.concurrentStreamsMax + 1, 2)])
  func `Concurrent requests open only the connections they need`(wire: Wire, requests: Int, connections: Int) throws {
    let proxy = try TestProxy(wire)
    for _ in 0..<requests { try proxy.request() }
    #expect(proxy.requests.count == requests)
    #expect(proxy.dialedPorts.count == connections)
  }

  @Test func `At the connection limit, requests queue in order until the queue is full`() throws {
    let proxy = try TestProxy(.http1) { try $0.setLimits(#""MaxConnections":1,"MaxPendingRequests":2"#) }
    let clients = try (0..<4).map { try proxy.request("GET", "/\($0)") }
    #expect(clients.map(\.status) == [nil, nil, nil, 503])
    clients[1].reset()
    proxy.requests.last?.respond()
    #expect(proxy.requests.map(\.head?.path) == ["/0", "/2"])
    #expect(proxy.dialedPorts == [1])
  }

  @Test(arguments: Wire.http)
  func `Requests beyond the concurrency limit fail until one has ended`(wire: Wire) throws {
    let proxy = try TestProxy(wire) { try $0.setLimits(#""MaxConcurrentRequests":1"#) }
    try proxy.request()
    #expect(try proxy.request().body == Failure.overflow.rawValue)
    proxy.requests.last?.respond()
    try proxy.request()
    #expect(proxy.requests.count == 2)
  }

  @Test(arguments: [true, false])
  func `TCP connections beyond the listener's or the cluster's limit are closed`(limitsListener: Bool) throws {
    let proxy = try TestProxy(.tcp) { snapshot in
      if limitsListener { snapshot.chain.connectionsMax = 1 } else { try snapshot.setLimits(#""MaxConnections":1"#) }
    }
    let first = try proxy.connect()
    #expect(try proxy.connect().sawEOF)
    first.halfClose()
    proxy.rawUpstreams.first?.halfClose()
    #expect(try !proxy.connect().sawEOF)
  }

  @Test(arguments: Wire.http)
  func `A removed instance finishes its requests before its connection closes`(wire: Wire) throws {
    let proxy = try TestProxy(wire)
    let client = try proxy.request()
    try proxy.reconfigure { $0.cluster.endpoints = [] }
    #expect(proxy.openUpstreamCount == 1)
    proxy.requests.last?.respond()
    #expect(client.status == 200 && proxy.openUpstreamCount == 0)
  }

  @Test func `A connection on which an instance sends unsolicited bytes is not reused`() throws {
    let proxy = try TestProxy(.http1)
    proxy.hasRawUpstreams = true
    try proxy.request()
    proxy.rawUpstreams.last?.send("HTTP/1.1 204 No Content\r\n\r\n")
    proxy.rawUpstreams.last?.send("HTTP/1.1 500 Oops\r\n")
    try proxy.request()
    #expect(proxy.rawUpstreams.map(\.sawEOF) == [true, false])
  }
}
