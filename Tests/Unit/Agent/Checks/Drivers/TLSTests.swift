import Crypto
import Model
import NIOHTTP1
import NIOSSL
import ProconsulTestIsolation
import Testing
import TransportSecurity
@testable import ProconsulChecks

@Suite(.exclusive, .timeLimit(.minutes(1))) struct TLSTests {
  private func get(_ url: String, trust: AgentTLS? = nil, _ change: (inout CheckType) -> Void = { _ in })
    async throws -> ProbeResult?
  {
    try await probe(
      check {
        $0.http = url
        change(&$0)
      }, agentTLS: trust
    ).once()
  }

  private func failure(_ url: String, _ reason: String) -> ProbeResult {
    .critical("Get \"\(url)\": tls: \(reason)")
  }

  @Test func anUnknownCertificateIsRefusedUnlessVerificationIsOff() async throws {
    let host = Loopback.address()
    let certificate = try TestCertificate(name: "self", dnsNames: ["checks.test"])
    let server = try await TestServer.http(at: host, tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let url = "https://\(server.place)/"
    let noAddress = "x509: cannot validate certificate for \(host) because it doesn't contain any IP SANs"
    #expect(try await get(url) == failure(url, "failed to verify certificate: \(noAddress)"))
    #expect(
      try await get(url) { $0.tlsServerName = "checks.test" }
        == failure(url, "failed to verify certificate: x509: certificate signed by unknown authority"))
    #expect(
      try await get(url) { $0.tlsSkipVerify = true } == .passing("HTTP GET \(url): 200 OK Output: in"))
    let tcp = try probe(
      check {
        $0.tcp = server.place
        $0.tcpUseTLS = true
        $0.tlsSkipVerify = true
      })
    #expect(await tcp.once() == .passing("TCP+TLS connect \(server.place): Success"))
    let strict = try probe(
      check {
        $0.tcp = server.place
        $0.tcpUseTLS = true
      })
    #expect(await strict.once() == .critical("tls: failed to verify certificate: \(noAddress)"))
    try await server.close()
  }

  @Test func aCertificateOfTheAgentsAuthorityIsAccepted() async throws {
    let host = Loopback.address()
    let authority = try TestCertificate(name: "CA")
    let certificate = try TestCertificate(
      name: "web", dnsNames: ["a.test", "*.web.test"], addresses: [host], issuer: authority)
    let server = try await TestServer.http(at: host, tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let url = "https://\(server.place)/"
    let trust = try authority.trust()
    let welcome = ProbeResult.passing("HTTP GET \(url): 200 OK Output: in")
    #expect(try await get(url, trust: trust) == welcome)
    #expect(try await get(url, trust: trust) { $0.tlsServerName = "a.test" } == welcome)
    #expect(try await get(url, trust: trust) { $0.tlsServerName = "b.web.test" } == welcome)
    let other = try await get(url, trust: trust) { $0.tlsServerName = "c.test" }
    #expect(
      other
        == failure(url, "failed to verify certificate: x509: certificate is valid for a.test, *.web.test, not c.test"))
    try await server.close()
  }

  @Test func anExpiredCertificateIsNamedSo() async throws {
    let certificate = try TestCertificate(
      name: "old", dnsNames: ["old.test"], validity: ("20200101000000Z", "20200301120000Z"))
    let server = try await TestServer.http(tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let result = try await get("https://\(server.place)/", trust: certificate.trust()) { $0.tlsServerName = "old.test" }
    #expect(result?.status == .critical)
    #expect(
      result?.output.contains("x509: certificate has expired or is not yet valid: current time ") == true,
      "\(result?.output ?? "")")
    #expect(result?.output.hasSuffix(" is after 2020-03-01T12:00:00Z") == true, "\(result?.output ?? "")")
    try await server.close()
  }

  @Test func aPlainServerBehindHTTPSIsRecognised() async throws {
    let plain = try await TestServer.raw(answer: "HTTP/1.1 400 Bad Request\r\n\r\n", closes: true)
    let url = "https://\(plain.place)/"
    #expect(
      try await get(url) { $0.tlsSkipVerify = true } == failure(url, "first record does not look like a TLS handshake"))
    let closing = try await TestServer.raw(answer: nil, closes: true)
    #expect(try await get("https://\(closing.place)/") == .critical("Get \"https://\(closing.place)/\": EOF"))
    try await plain.close()
    try await closing.close()
  }

  @Test func aServerThatNeverShakesHandsTimesOut() async throws {
    let silent = try await TestServer.raw(answer: nil)
    let tcp = try probe(
      check {
        $0.tcp = silent.place
        $0.tcpUseTLS = true
        $0.timeout = .milliseconds(50)
      })
    #expect(await tcp.once() == .critical("dial tcp \(silent.place): i/o timeout"))
    try await silent.close()
  }

  @Test func newAuthoritiesServeRunningChecks() async throws {
    let host = Loopback.address()
    let authority = try TestCertificate(name: "CA")
    let certificate = try TestCertificate(name: "web", addresses: [host], issuer: authority)
    let server = try await TestServer.http(at: host, tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let environment = testEnvironment(on: group)
    let definition = check { $0.http = "https://\(server.place)/" }
    let running = try #require(try makeProbe(.http, definition, outputLimit: 100, environment))
    #expect(await running.once()?.status == .critical)
    environment.replaceTLS(try authority.trust())
    #expect(await running.once()?.status == .passing)
    try await server.close()
  }

  @Test func theTargetMayHaveItsOwnNameOrTheAgentsUnlessACheckNamesAnother() async throws {
    let host = Loopback.address()
    let namedHost = Loopback.address()
    let authority = try TestCertificate(name: "CA")
    let certificate = try TestCertificate(
      name: "web", dnsNames: ["n1", "a.test"], addresses: [namedHost], issuer: authority)
    let server = try await TestServer.http(at: host, tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let named = try await TestServer.http(at: namedHost, tls: certificate.serverConfiguration()) { _ in .text(.ok, "in")
    }
    let url = "https://\(server.place)/"
    var trust = try authority.trust()
    trust.serverName = "n1"
    #expect(try await get(url, trust: trust)?.status == .passing)
    #expect(try await get(url, trust: trust) { $0.tlsServerName = "b.test" }?.status == .critical)
    trust.serverName = "n2"
    #expect(
      try await get(url, trust: trust)
        == failure(url, "failed to verify certificate: x509: certificate is valid for \(namedHost), not \(host)"))
    #expect(try await get("https://\(named.place)/", trust: trust)?.status == .passing)
    #expect(try await get(url, trust: trust) { $0.tlsServerName = "a.test" }?.status == .passing)
    try await server.close()
    try await named.close()
  }

  @Test func aHostIsAskedForByItsNameFirstAndThenByTheAgents() {
    let both = ["web.test", "n1"]
    let names = Dialer.names(of: "web.test", check: "", agent: "n1")
    #expect(names.first == ServerName(asked: "web.test", accepted: both))
    #expect(names.fallback == ServerName(asked: "n1", accepted: both))
  }

  @Test func theAgentsCertificateIsPresentedToServersThatAskForOne() async throws {
    let host = Loopback.address()
    let authority = try TestCertificate(name: "CA")
    let certificate = try TestCertificate(name: "web", addresses: [host], issuer: authority)
    var asking = try certificate.serverConfiguration()
    asking.certificateVerification = .noHostnameVerification
    asking.trustRoots = .certificates([try authority.certificate()])
    let server = try await TestServer.http(at: host, tls: asking) { _ in .text(.ok, "in") }
    let url = "https://\(server.place)/"
    var trust = try authority.trust()
    let refusal = try await get(url, trust: trust)
    // The server may reset the connection before its alert is read.
    #expect(refusal?.status == .critical && refusal?.output.contains("sslError") == false)
    let own = try TestCertificate(name: "agent", issuer: authority)
    let key = try NIOSSLPrivateKey(bytes: Array(own.key.pemRepresentation.utf8), format: .pem)
    trust.options.certificate = CertificatePair(chain: [try own.certificate()], key: key)
    #expect(try await get(url, trust: trust)?.status == .passing)
    try await server.close()
  }
}
