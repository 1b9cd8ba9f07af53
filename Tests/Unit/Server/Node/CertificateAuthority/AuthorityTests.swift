import Logging
import Model
import NIOCore
import ProconsulCertificates
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import ProconsulTestSupport
import Testing
import TransportSecurity

@testable import ProconsulBaseSubjects
@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// The certificate authority of a running cluster.
@Suite(.exclusive) struct AuthorityTests {
  private static func server() async throws -> TestServer {
    let server = try await TestServer(authority: AuthoritySettings())
    while try await server.roots().activeID.isEmpty { await Task.yield() }
    return server
  }

  @Test func aLeaderMakesTheFirstRoot() async throws {
    let server = try await Self.server()
    let roots = try await server.roots()
    #expect(roots.roots.count == 1 && roots.roots.first?.value.active == true)
    #expect(roots.trustDomain.hasSuffix(".consul") && roots.trustDomain.utf8.count == 43)
    let configuration = try await server.query(ConnectCAConfigurationGet()).value
    #expect(configuration.provider == "consul" && configuration.config["LeafCertTTL"] == "72h")
    let state = try #require(server.node.store.current.caProviderStates.first)
    #expect(state.rootCert == roots.roots.first?.value.rootCert && !state.privateKey.isEmpty)
    await server.stop()
  }

  @Test func withoutAMeshThereIsNone() async throws {
    let server = try await TestServer()
    while !server.node.isLeader { await Task.yield() }
    await #expect(throws: ServerError.meshDisabled) { try await server.roots() }
    await #expect(throws: ServerError.meshDisabled) {
      try await server.backend.write(ConnectCASign(signingRequest: ""), on: server.loop)
    }
    await server.stop()
  }

  @Test func certificatesAreMadeOnceAndAnswerThoseWhoWait() async throws {
    let server = try await Self.server()
    let leaves = LeafCertificates(backend: server.backend, on: server.loop)
    let first = try await leaves.certificate(for: "web", on: server.loop)
    let again = try await leaves.certificate(for: "web", on: server.loop)
    #expect(first.value == again.value && first.index == first.value.modifyIndex)
    let certificate = try SignedCertificate(pem: first.value.certPEM)
    #expect(try PrivateKey(pem: first.value.privateKeyPEM.revealed).publicKey == certificate.publicKey)
    let root = try #require(try await server.roots().roots.first?.value)
    #expect(certificate.isSigned(by: try SignedCertificate(pem: root.rootCert)))
    let waited = try await leaves.certificate(for: "web", minIndex: first.index, wait: 1, on: server.loop)
    #expect(waited.value == first.value)
    #expect(try await leaves.certificate(for: "db", on: server.loop).value.service == "db")
    leaves.shutdown()
    await server.stop()
  }

  @Test(.timeLimit(.minutes(1))) func idleCertificatesAreDroppedButNotOneThatIsWaitedFor() async throws {
    let server = try await Self.server()
    var settings = LeafCertificates.Settings()
    settings.retention.idleTime = .seconds(1)
    settings.retention.idleMax = 0
    settings.retention.sweepInterval = .milliseconds(10)
    let leaves = LeafCertificates(backend: server.backend, on: server.loop, settings: settings)
    let watched = try await leaves.certificate(for: "watched", on: server.loop)
    let watch = leaves.certificate(for: "watched", token: "", minIndex: .max, on: server.loop) { _ in }
    _ = try await leaves.certificate(for: "gone", on: server.loop)
    try await eventually("the idle certificate is dropped") { leaves.count <= 1 }
    #expect(try await leaves.certificate(for: "watched", on: server.loop).value == watched.value)
    watch?.cancel()
    try await eventually("the other is dropped") { leaves.count == 0 }
    leaves.shutdown()
    await server.stop()
  }

  @Test func leavesComeFromTheRestoredAuthorityAtOnce() async throws {
    let saved = try await Self.server()
    let fresh = try await Self.server()
    let leaves = LeafCertificates(backend: fresh.backend, on: fresh.loop)
    _ = try await leaves.certificate(for: "before", on: fresh.loop)
    try await fresh.restore(saved.archive())
    let leaf = try await leaves.certificate(for: "after", on: fresh.loop)
    let root = try #require(saved.node.store.current.activeCARoot)
    #expect(try SignedCertificate(pem: leaf.value.certPEM).isSigned(by: SignedCertificate(pem: root.rootCert)))
    leaves.shutdown()
    await saved.stop()
    await fresh.stop()
  }

  @Test func anotherRootRenewsWhatTheOldOneSigned() async throws {
    let server = try await Self.server()
    var settings = LeafCertificates.Settings()
    settings.rootChangeSpread = .milliseconds(1)
    let leaves = LeafCertificates(backend: server.backend, on: server.loop, settings: settings)
    let before = try await leaves.certificate(for: "web", on: server.loop)
    var wanted = CAConfiguration()
    wanted.provider = "consul"
    wanted.config["PrivateKeyBits"] = 384
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    let roots = try await server.roots()
    #expect(roots.roots.count == 2 && roots.roots.count { $0.value.active } == 1)
    let active = try #require(roots.roots.first { $0.value.active }?.value)
    #expect(active.intermediateCerts.count == 1 && active.privateKeyBits == 384)
    // The one who waits is told.
    let after = try await leaves.certificate(for: "web", minIndex: before.index, wait: 60, on: server.loop)
    #expect(after.index > before.index)
    let chain = try SignedCertificate.chain(pem: after.value.certPEM)
    #expect(chain.count == 2)
    #expect(chain[0].isSigned(by: try SignedCertificate(pem: active.rootCert)))
    let old = try #require(roots.roots.first { !$0.value.active }?.value)
    // Who knows only the old root trusts the new certificate.
    #expect(chain[1].isSigned(by: try SignedCertificate(pem: old.rootCert)) && chain[0].isSigned(by: chain[1]))
    // Only the state of the provider in force is kept; the same configuration changes nothing.
    #expect(server.node.store.current.caProviderStates.count == 1)
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    #expect(try await server.roots().roots.map(\.value) == roots.roots.map(\.value))
    leaves.shutdown()
    await server.stop()
  }

  @Test func whoAsksWithoutAnIndexDoesNotWaitForTheTurnOfARenewal() async throws {
    let server = try await Self.server()
    var settings = LeafCertificates.Settings()
    settings.rootChangeSpread = .hours(1000)
    let leaves = LeafCertificates(backend: server.backend, on: server.loop, settings: settings)
    let before = try await leaves.certificate(for: "web", on: server.loop)
    var wanted = CAConfiguration()
    wanted.provider = "consul"
    wanted.config["PrivateKeyBits"] = 384
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    let root = try #require(server.node.store.current.activeCARoot)
    let authority = try SignedCertificate(pem: root.rootCert)
    // From when the agent has heard of the new root.
    try await eventually {
      let now = try await leaves.certificate(for: "web", on: server.loop)
      return try now.index > before.index && SignedCertificate(pem: now.value.certPEM).isSigned(by: authority)
    }
    let renewed = try await leaves.certificate(for: "web", on: server.loop)
    #expect(try await leaves.certificate(for: "web", on: server.loop).value == renewed.value)
    leaves.shutdown()
    await server.stop()
  }

  @Test func aServerGetsItsOwnCertificateFromTheKeyInItsState() async throws {
    let server = try await Self.server()
    let authority = try #require(server.node.leaderTasks.components[CAManager.self])
    func certificate() async throws -> IssuedCertificate {
      try await withCheckedThrowingContinuation { continuation in
        authority.certifyServer { continuation.resume(with: $0.mapError { $0 as any Error }) }
      }
    }
    let leaves = LeafCertificates(backend: server.backend, on: server.loop)
    func nextSerial(_ service: String) async throws -> UInt128 {
      let leaf = try await leaves.certificate(for: service, on: server.loop).value
      return try #require(try SignedCertificate(pem: leaf.certPEM).serial?.value)
    }
    let before = try await nextSerial("a")
    let issued = try await certificate()
    let roots = try await server.roots()
    let leaf = try SignedCertificate(pem: issued.certPEM)
    #expect(leaf.isSigned(by: try SignedCertificate(pem: try #require(roots.roots.first?.value.rootCert))))
    #expect(try PrivateKey(pem: issued.privateKeyPEM.revealed).publicKey == leaf.publicKey)
    #expect(leaf.names.uris == ["spiffe://\(roots.trustDomain)/agent/server/dc/dc1"])
    #expect(leaf.names.dnsNames == ["server.dc1.consul", "server.dc1.peering.\(roots.trustDomain)"])
    #expect(try await certificate().serialNumber != issued.serialNumber)
    // The log gave it no number.
    #expect(try await nextSerial("b") == before + 1)
    leaves.shutdown()
    await server.stop()
  }

  @Test func anIngressGatewayIsCertifiedForTheHostsOfItsEntry() async throws {
    let server = try await Self.server()
    var service = IngressService()
    (service.name, service.hosts) = ("web", ["shop.example.com:8443"])
    var listener = IngressListener()
    (listener.port, listener.protocol, listener.services) = (8443, "http", [service])
    var entry = IngressGateway(name: "edge")
    entry.listeners = [listener]
    var defaults = ServiceDefaults(name: "web")
    defaults.protocol = "http"
    for entry in [ConfigEntry(defaults), ConfigEntry(entry)] {
      #expect(try await server.backend.write(ConfigEntryApply(entry), on: server.loop))
    }
    let leaves = LeafCertificates(backend: server.backend, on: server.loop)
    let hosts = ["*.ingress.dc1.consul", "shop.example.com", "other.example.com"]
    let edge = try await leaves.certificate(for: "edge", hosts: hosts, on: server.loop).value
    #expect(try SignedCertificate(pem: edge.certPEM).names.dnsNames == ["*.ingress.dc1.consul", "shop.example.com"])
    let web = try await leaves.certificate(for: "web", hosts: hosts, on: server.loop).value
    #expect(try SignedCertificate(pem: web.certPEM).names.dnsNames == [])
    leaves.shutdown()
    await server.stop()
  }

  /// As after the restore of an archive: releases make the id of different options.
  @Test func whatIsKeptUnderAnotherIDSignsUntilItsRootIsReplaced() async throws {
    let server = try await Self.server()
    let root = try #require(try await server.roots().roots.first?.value)
    try await server.moveProviderState(to: "aa:bb")
    let leaves = LeafCertificates(backend: server.backend, on: server.loop)
    let leaf = try await leaves.certificate(for: "web", on: server.loop)
    #expect(try SignedCertificate(pem: leaf.value.certPEM).isSigned(by: try SignedCertificate(pem: root.rootCert)))
    leaves.shutdown()
    // An option that the root does not depend on.
    var wanted = CAConfiguration()
    wanted.provider = "consul"
    wanted.config["LeafCertTTL"] = "48h"
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    #expect(try await server.roots().activeID == root.id)
    #expect(server.node.store.current.caProviderStates.map(\.id) == ["aa:bb"])
    wanted.config["PrivateKeyBits"] = 384
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    #expect(try await server.roots().activeID != root.id)
    let kept = server.node.store.current.caProviderStates
    #expect(kept.count == 1 && kept.first?.id != "aa:bb")
    await server.stop()
  }

  @Test func unknownProvidersAndOptionsChangeNothing() async throws {
    let server = try await Self.server()
    let before = try await server.query(ConnectCAConfigurationGet()).value
    var wanted = CAConfiguration()
    wanted.provider = "unknown"
    await #expect(
      throws: ServerError.rejected("unsupported CA provider \"unknown\": use \"consul\", \"vault\" or \"aws-pca\"")
    ) {
      try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    }
    wanted.provider = "consul"
    wanted.config["PrivateKey"] = "notapem"
    await #expect(
      throws: ServerError.rejected(
        "cannot create the root certificate: PrivateKey \"notapem\" is unreadable: "
          + "no PEM-encoded data found")
    ) { try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop) }
    #expect(try await server.query(ConnectCAConfigurationGet()).value == before)
    await server.stop()
  }

  @Test func moreRequestsThanAllowedAreRefused() async throws {
    let server = try await Self.server()
    var wanted = CAConfiguration()
    wanted.provider = "consul"
    wanted.config["CSRMaxPerSecond"] = .double(0.001)
    try await server.backend.write(ConnectCAConfigurationSet(wanted), on: server.loop)
    let leaves = LeafCertificates(backend: server.backend, on: server.loop)
    _ = try await leaves.certificate(for: "a", on: server.loop)
    await #expect(throws: ServerError.signingLimit) { try await leaves.certificate(for: "b", on: server.loop) }
    leaves.shutdown()
    await server.stop()
  }

  // MARK: auto_encrypt

  @Test func anAgentGetsItsCertificateAndThenSpeaksWithIt() async throws {
    let absent = Loopback.address()
    let files = try TLSFiles()
    try files.make("server", dnsNames: ["server.dc1.consul"])
    let host = Loopback.address()
    let security = try files.security("server")
    let server = try await TestServer(1, of: [host], security: security, authority: AuthoritySettings())
    let trusted = ServerCredentials(
      server.node, security: security, trustsAgents: true, on: server.loop, logger: .silent)
    trusted.start()
    // The agent has nothing but the authority of the servers.
    var settings = files.settings("server")
    (settings.internalRPC.certificateFile, settings.internalRPC.keyFile) = ("", "")
    settings.internalRPC.verifiesIncoming = false
    settings.internalRPC.awaitsAutomaticCertificate = true
    let own = try TransportSecurity(settings)
    let outgoing = OutgoingSecurity(own, members: MemberTable(datacenter: "dc1"))
    var calls = RPCClient.Settings()
    calls.upgrade = { outgoing.upgrade(to: $0) }
    calls.refusal = { outgoing.refusal }
    let client = RPCClient(group: server.group, settings: calls)
    let backend = ClusterBackend(
      datacenter: "dc1", servers: ServerList([server.address]), client: client, holdTimeout: .seconds(60))
    #expect(own.awaitsAutomaticCertificate && own.serverContext(.https) == nil)
    let call = UncertifiedCall(group: server.group, security: outgoing)
    var names = AutoEncryption.Names(datacenter: "dc1", node: "agent")
    names.dnsNames = ["agent.example"]
    var wanted = AutoEncryption.Settings(names) {
      AgentCertificate(try await call.autoEncrypt(signingRequest: $0, datacenter: "dc1", token: $2, at: $1))
    }
    wanted.candidates = { [address = server.address] in ["\(absent):1", address] }
    wanted.retryMin = .milliseconds(20)
    let encryption = AutoEncryption(
      wanted, backend: backend, security: own, on: server.loop, logger: .silent)
    encryption.start()
    // Held until there is a certificate.
    #expect(try await backend.put("a", "through tls", on: server.loop))
    #expect(server.stored("a") == "through tls")
    #expect(!own.awaitsAutomaticCertificate && own.serverContext(.https) != nil && own.certificateExpiry != nil)
    encryption.stop()
    trusted.stop()
    client.shutdown()
    await server.stop()
  }

  @Test func strangersMayAskForNothingElse() async throws {
    let files = try TLSFiles()
    try files.make("server", dnsNames: ["server.dc1.consul"])
    let host = Loopback.address()
    let server = try await TestServer(
      1, of: [host], security: try files.security("server"), authority: AuthoritySettings())
    while try await server.roots().activeID.isEmpty { await Task.yield() }
    let own = try files.security("server") { ($0.certificateFile, $0.keyFile) = ("", "") }
    let call = UncertifiedCall(
      group: server.group, security: OutgoingSecurity(own, members: MemberTable(datacenter: "dc1")))
    let key = try PrivateKey.generate(.p256)
    func failure(_ kind: SPIFFEIdentity.Kind, datacenter: String = "dc1") async throws -> String {
      let uri = SPIFFEIdentity(trustDomain: SPIFFEIdentity.unknownTrustDomain, kind).uri
      let request = try SigningRequest(subject: SubjectName([]), names: AlternativeNames(uris: [uri]), key: key).pem
      do {
        _ = try await call.autoEncrypt(signingRequest: request, datacenter: datacenter, token: "", at: server.address)
        return ""
      } catch {
        return "\(error)"
      }
    }
    #expect(try await failure(.agent(datacenter: "dc1", node: "n")) == "")
    #expect(
      try await failure(.agent(datacenter: "dc1", node: "n"), datacenter: "dc2").contains(
        "the agent is in datacenter 'dc2'"))
    let service = SPIFFEIdentity.Kind.service(namespace: "default", datacenter: "dc1", name: "web")
    #expect(try await failure(service).contains("must be an agent ID"))
    await server.stop()
  }
}

extension Logger {
  fileprivate static var silent: Logger { Logger(label: "test") { _ in SwiftLogNoOpLogHandler() } }
}

extension TestServer {
  fileprivate func roots() async throws -> CARoots {
    while !node.isLeader { await Task.yield() }
    return try await query(ConnectCARoots()).value
  }

  fileprivate func moveProviderState(to id: String) async throws {
    let old = try #require(node.store.current.caProviderStates.first)
    var new = old
    new.id = id
    let steps: [(CARequest.Operation, CAProviderState)] = [(.setProviderState, new), (.deleteProviderState, old)]
    for (operation, state) in steps {
      var request = CARequest(operation)
      request.providerState = state
      try await withCheckedThrowingContinuation { [request] (continuation: CheckedContinuation<Void, any Error>) in
        node.propose(.certificateAuthority(request)) {
          continuation.resume(with: $0.map { _ in }.mapError { $0 as any Error })
        }
      }
    }
  }
}

extension LeafCertificates {
  fileprivate func certificate(
    for service: String, hosts: [String] = [], minIndex: UInt64 = 0, wait: Int = 0, on loop: any EventLoop
  ) async throws -> Answer<IssuedCertificate> {
    try await withCheckedThrowingContinuation { continuation in
      _ = certificate(
        for: ServiceName(service), hosts: hosts, token: "", minIndex: minIndex, maxTime: .seconds(wait), on: loop
      ) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
  }
}
