import Basics
import Model
import NIOCore
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct RetryTests {
  private let longestBackoff = TimeAmount.milliseconds(250)

  @Test(
    arguments: Wire.http,
    [
      ("", 503, 1), (#""RetryOn":["5xx"]"#, 500, 2), (#""RetryOn":["5xx"],"NumRetries":3"#, 500, 4),
      (#""RetryOn":["5xx"]"#, 404, 1), (#""RetryOn":["gateway-error"]"#, 500, 1),
      (#""RetryOn":["gateway-error"]"#, 502, 2), (#""RetryOn":["retriable-4xx"]"#, 409, 2),
      (#""RetryOnStatusCodes":[418]"#, 418, 2),
    ])
  func `The route decides which statuses are retried, and how often`(
    wire: Wire, row: (handling: String, status: Int, tries: Int)
  ) throws {
    let proxy = try TestProxy(wire) { try $0.setHandling(row.handling) }
    let client = try proxy.request()
    for _ in 0..<row.tries {
      #expect(client.status == nil)
      proxy.requests.last?.respond(row.status)
      proxy.advance(by: longestBackoff)
    }
    #expect(proxy.requests.count == row.tries)
    #expect(client.status == row.status)
  }

  @Test(arguments: Wire.http, [(10, true), (ReplayBuffer.limit, false)])
  func `A body is replayed to another instance unless it is too large`(wire: Wire, row: (size: Int, isRetried: Bool))
    throws
  {
    let proxy = try TestProxy(wire, instances: 2) { try $0.setHandling(#""RetryOn":["5xx"]"#) }
    let body = String(repeating: "x", count: row.size)
    try proxy.request("POST", ends: false).send(body: body)
    try #require(proxy.requests.first).respond(503)
    proxy.advance(by: longestBackoff)
    #expect(Set(proxy.requests.map(\.port)).count == (row.isRetried ? 2 : 1))
    #expect(proxy.requests.allSatisfy { $0.body == body })
  }

  @Test(arguments: Wire.http)
  func `A refused connection is retried twice without any policy`(wire: Wire) throws {
    let proxy = try TestProxy(wire)
    proxy.dialOutcomes[1] = .refused
    let client = try proxy.request("POST")
    #expect(proxy.dialedPorts == [1, 1, 1])
    #expect(client.status == 503 && client.body == Failure.connectFailure.rawValue)
  }

  @Test(arguments: [([2], [2, 1], false), ([1, 2], [2, 1, 2], true)])
  func `A TCP connection tries other instances before it is closed`(down: [Int], dialed: [Int], isClosed: Bool) throws {
    let proxy = try TestProxy(.tcp, instances: 2)
    for port in down { proxy.dialOutcomes[port] = .refused }
    let client = try proxy.connect()
    #expect(proxy.dialedPorts == dialed)
    #expect(client.sawEOF == isClosed)
  }

  @Test(arguments: [("GET", true, true), ("POST", true, false), ("GET", false, false)])
  func `Only a safe request on a reused connection is retried when that closes`(
    method: String, isReused: Bool, isRetried: Bool
  ) throws {
    let proxy = try TestProxy(.http1)
    if isReused {
      try proxy.request()
      proxy.requests.last?.respond()
    }
    let client = try proxy.request(method)
    proxy.requests.last?.reset()
    #expect(proxy.dialedPorts.count == (isRetried ? 2 : 1))
    #expect(client.status == (isRetried ? nil : 503))
  }

  @Test func `Retries stop when the budget is spent, and five requests earn another`() throws {
    let proxy = try TestProxy(.http2) { try $0.setHandling(#""RetryOn":["5xx"]"#) }
    let cluster = try #require(proxy.worker.clusters["api"])
    while cluster.retryBudget.withdraw() {}
    let statuses = try (0..<5).map { _ in
      let client = try proxy.request()
      proxy.requests.last?.respond(503)
      return client.status
    }
    #expect(statuses == [503, 503, 503, 503, nil])
  }

  @Test(arguments: [(0, 25), (1, 50), (3, 200), (4, 250), (1000, 250)] as [(Int, Int64)])
  func `The back-off doubles up to a limit`(retries: Int, ceiling: Int64) {
    var random = SeededRandom(seed: 1)
    let delays = (0..<3000).map { _ in retryBackoff(afterRetries: retries, using: &random) }
    #expect(delays.min() == .zero && delays.max() == .milliseconds(ceiling))
  }
}
