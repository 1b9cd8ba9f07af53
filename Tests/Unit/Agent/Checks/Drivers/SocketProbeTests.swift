import Model
import NIOCore
import NIOHTTP2
import NIOPosix
import ProconsulTestIsolation
import Testing

@testable import ProconsulChecks

/// Nothing listens here.
private let absent = "\(Loopback.address()):9"

@Suite(.exclusive, .timeLimit(.minutes(1))) struct SocketProbeTests {
  @Test func aTCPServerThatAcceptsIsPassing() async throws {
    let server = try await TestServer.raw(answer: nil)
    let result = try await probe(check { $0.tcp = server.place }).once()
    #expect(result == .passing("TCP connect \(server.place): Success"))
    try await server.close()
  }

  @Test(
    arguments: [
      (absent, "dial tcp \(absent): connect: connection refused"),
      ("127.0.0.1", "dial tcp: address 127.0.0.1: missing port in address"),
      ("no..host:80", "dial tcp: lookup no..host: no such host"),
    ])
  func aTCPServerThatIsNotThereIsCritical(address: String, output: String) async throws {
    #expect(try await probe(check { $0.tcp = address }).once() == .critical(output))
  }

  @Test func aNameIsResolved() async throws {
    let server = try await TestServer.raw(at: "127.0.0.1", answer: nil)
    let result = try await probe(check { $0.tcp = "localhost:\(server.port)" }).once()
    #expect(result == .passing("TCP connect localhost:\(server.port): Success"))
    try await server.close()
  }

  @Test(arguments: [true, false])
  func aUDPServerIsPassingWhetherItAnswersOrNot(answers: Bool) async throws {
    let server = try await TestServer.udp(answers: answers)
    let udp = try probe(
      check {
        $0.udp = server.place
        // An answer comes at once; silence has to be waited for.
        $0.timeout = answers ? .seconds(30) : .milliseconds(50)
      })
    #expect(await udp.once() == .passing("UDP connect \(server.place): Success"))
    try await server.close()
  }

  @Test func theNameOfAUDPPortIsLookedUp() async throws {
    let result = try await probe(check { $0.udp = "127.0.0.1:no-such-service" }).once()
    #expect(result == .critical("dial udp: lookup udp/no-such-service: unknown port"))
  }

  @Test func aClosedUDPPortIsCritical() async throws {
    let result = try await probe(check { $0.udp = absent }).once()
    #expect(result?.status == .critical)
    #expect(result?.output.hasPrefix("read udp 127.") == true, "\(result?.output ?? "")")
    #expect(result?.output.hasSuffix("->\(absent): read: connection refused") == true, "\(result?.output ?? "")")
    #expect(
      try await probe(check { $0.udp = "nothing" }).once()
        == .critical("dial udp: address nothing: missing port in address"))
    #expect(
      try await probe(check { $0.udp = "no..host:1" }).once()
        == .critical("dial udp: lookup no..host: no such host"))
  }

  @Test func aServerThatIsAboutToEndStillAnswersPings() async throws {
    let draining = try await TestServer.grpc([:], farewell: (last: 0, code: .noError))
    let failing = try await TestServer.grpc([:], farewell: (last: 0, code: .internalError))
    func ping(_ server: TestServer) throws -> any Probe {
      try probe(
        check {
          $0.h2ping = server.place
          $0.h2pingUseTLS = false
        })
    }
    let healthy = try await ping(draining).once()
    #expect(healthy == .passing("HTTP2 ping was successful"))
    #expect(try await ping(failing).once()?.status == .critical)
    for server in [draining, failing] { try await server.close() }
  }

  @Test func anHTTP2ServerAnswersPings() async throws {
    let certificate = try TestCertificate(name: "h2", dnsNames: ["h2.test"])
    let plain = try await TestServer.grpc([:])
    let tls = try await TestServer.grpc(tls: certificate.serverConfiguration(alpn: ["h2"]), [:])
    func ping(_ server: TestServer, tls: Bool?) throws -> any Probe {
      try probe(
        check {
          $0.h2ping = server.place
          $0.h2pingUseTLS = tls
          $0.tlsServerName = "h2.test"
        }, agentTLS: certificate.trust())
    }
    #expect(try await ping(plain, tls: false).once() == .passing("HTTP2 ping was successful"))
    #expect(try await ping(tls, tls: nil).once() == .passing("HTTP2 ping was successful"))
    let mixed = try await ping(plain, tls: true).once()
    #expect(mixed?.status == .critical)
    #expect(mixed?.output.hasPrefix("Failed to dial to \(plain.place): ") == true, "\(mixed?.output ?? "")")
    try await plain.close()
    try await tls.close()
  }

  @Test func aServerWithoutHTTP2FailsPings() async throws {
    let closing = try await TestServer.raw(answer: nil, closes: true)
    let silent = try await TestServer.raw(answer: nil)
    let http1 = try await TestServer.raw(answer: "HTTP/1.1 400 Bad Request\r\n\r\n", closes: true)
    func ping(_ address: String, tls: Bool = false, timeout: GoDuration = .minutes(1)) throws -> any Probe {
      try probe(
        check {
          $0.h2ping = address
          $0.h2pingUseTLS = tls
          $0.timeout = timeout
        })
    }
    #expect(try await ping(closing.place).once() == .critical("HTTP2 ping failed: EOF"))
    // Whether the end of the server shows as the end of the stream or as a reset is a race that the system decides.
    let result = try await ping(closing.place, tls: true).once()
    #expect(result?.status == .critical)
    #expect(result?.output.hasPrefix("Failed to dial to \(closing.place): ") == true)
    #expect(
      try await ping(silent.place, timeout: .milliseconds(300)).once()
        == .critical("HTTP2 ping failed: context deadline exceeded"))
    #expect(try await ping(http1.place).once()?.status == .critical)
    #expect(
      try await ping(absent).once()
        == .critical("Failed to dial to \(absent): dial tcp \(absent): connect: connection refused"))
    for server in [closing, silent, http1] { try await server.close() }
  }
}

@Suite(.exclusive, .timeLimit(.minutes(1))) struct GRPCProbeTests {
  private func ask(_ target: String, tls: Bool = false, _ change: (inout CheckType) -> Void = { _ in }) throws
    -> any Probe
  {
    try probe(
      check {
        $0.grpc = target
        $0.grpcUseTLS = tls
        change(&$0)
      })
  }

  @Test func theStatusOfTheServiceIsThatOfTheCheck() async throws {
    let server = try await TestServer.grpc(["": 1, "good": 1, "bad": 2, "dunno": 0])
    let place = server.place
    #expect(try await ask(place).once() == .passing("gRPC check \(place): success"))
    #expect(try await ask("\(place)/good").once() == .passing("gRPC check \(place)/good: success"))
    #expect(try await ask("\(place)/bad").once() == .critical("gRPC \(place)/bad serving status: NOT_SERVING"))
    #expect(try await ask("\(place)/dunno").once() == .critical("gRPC \(place)/dunno serving status: UNKNOWN"))
    #expect(
      try await ask("\(place)/nosuch").once() == .critical("rpc error: code = NotFound desc = unknown service"))
    try await server.close()
  }

  /// Servers announce their end for all streams at first, and then name the last one that they took.
  @Test func aServerThatIsAboutToEndIsBelievedAboutTheStreamsThatItTook() async throws {
    let states: [String: UInt8] = ["": 1]
    for last in [Int(Int32.max), 1] {
      let server = try await TestServer.grpc(states, farewell: (last: last, code: .noError))
      #expect(try await ask(server.place).once() == .passing("gRPC check \(server.place): success"))
      try await server.close()
    }
    let server = try await TestServer.grpc(states, farewell: (last: 0, code: .noError))
    let refused = try await ask(server.place).once()
    #expect(refused?.status == .critical)
    #expect(refused?.output.hasPrefix("rpc error: code = Unavailable desc = server closed the connection") == true)
    try await server.close()
  }

  @Test func tlsIsVerifiedUnlessItIsNot() async throws {
    let certificate = try TestCertificate(name: "grpc", dnsNames: ["grpc.test"])
    let server = try await TestServer.grpc(tls: certificate.serverConfiguration(alpn: ["h2"]), ["": 1])
    let skipping = try ask(server.place, tls: true) { $0.tlsSkipVerify = true }
    #expect(await skipping.once() == .passing("gRPC check \(server.place): success"))
    let strict = try ask(server.place, tls: true) { $0.tlsServerName = "grpc.test" }
    let reason = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    let text = "connection error: desc = \"transport: authentication handshake failed: \(reason)\""
    #expect(await strict.once() == .critical("rpc error: code = Unavailable desc = \(text)"))
    try await server.close()
  }

  @Test func aServerThatIsNotGRPCIsCritical() async throws {
    let silent = try await TestServer.raw(answer: nil)
    let closing = try await TestServer.raw(answer: nil, closes: true)
    let timed = try ask(silent.place) { $0.timeout = .milliseconds(50) }
    #expect(await timed.once() == .critical("rpc error: code = DeadlineExceeded desc = context deadline exceeded"))
    #expect(
      try await ask(closing.place).once()
        == .critical("rpc error: code = Unavailable desc = error reading from server: EOF"))
    let refused = "transport: Error while dialing: dial tcp \(absent): connect: connection refused"
    #expect(
      try await ask("\(absent)/x").once()
        == .critical("rpc error: code = Unavailable desc = connection error: desc = \"\(refused)\""))
    #expect(try await ask("nonsense").once()?.status == .critical)
    try await silent.close()
    try await closing.close()
  }
}
