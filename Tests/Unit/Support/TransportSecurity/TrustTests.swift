import Basics
import NIOCore
import NIOPosix
import NIOSSL
import ProconsulSystem
import ProconsulTestIsolation
import SwiftASN1
import Synchronization
import Testing
import X509

@testable import TransportSecurity

/// Which certificates and names are accepted, on real connections to 127.0.0.1.
@Suite(.exclusive, .timeLimit(.minutes(1))) struct TrustTests {
  private static let refused = "tls: failed to verify certificate: x509: "
  private static let unknown = refused + "certificate signed by unknown authority"

  private let root: TestIssuer
  private let intermediate: TestIssuer
  private let leaf: TestIssuer

  init() throws {
    root = try TestIssuer("root", isCA: true)
    intermediate = try TestIssuer("intermediate", isCA: true, by: root)
    leaf = try TestIssuer("leaf", names: ["a.test"], by: intermediate)
  }

  private final class Listener: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    let heard: EventLoopPromise<String>

    init(_ heard: EventLoopPromise<String>) { self.heard = heard }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      heard.succeed(String(buffer: unwrapInboundIn(data)))
    }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    func channelInactive(context: ChannelHandlerContext) { heard.succeed("") }
  }

  /// The client writes before the handshake has ended.
  ///
  /// - Returns: "secret" if the server has received that; otherwise the client's error, or "" if only the server refused.
  private func send(to server: TLSContext.Options, from client: TLSContext, _ name: ServerName) async throws -> String {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let (accepting, heard) = (try TLSContext(.server, server), loop.makePromise(of: String.self))
    let listener = try await ServerBootstrap(group: loop).childChannelInitializer { channel in
      loop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandlers(ServerTLS(accepting).handlers + [Listener(heard)])
      }
    }.bind(host: "127.0.0.1", port: 0).get()
    defer { listener.close(promise: nil) }
    let channel = try await ClientBootstrap(group: loop).connect(to: try #require(listener.localAddress)).get()
    defer { channel.close(promise: nil) }
    let failure = try await loop.flatSubmit {
      let handshake = ClientTLS.secure(channel, client, name, timeout: .seconds(50))
      channel.writeAndFlush(ByteBuffer(string: "secret"), promise: nil)
      return handshake.map { "" }.recover { "\($0)" }
    }.get()
    return try await failure + heard.futureResult.get()
  }

  private func send(to server: CertificatePair, trusting trust: TrustStore?, _ name: ServerName = ServerName("a.test"))
    async throws -> String
  {
    try await send(to: .init(trust: nil, certificate: server), from: TLSContext(.client, .init(trust: trust)), name)
  }

  private func send(as client: CertificatePair, toServerTrusting trust: TrustStore) async throws -> String {
    try await send(
      to: .init(trust: trust, certificate: leaf.pair()),
      from: TLSContext(.client, .init(trust: nil, certificate: client)), .any)
  }

  @Test func aCertificateForTheDialledAddressDoesNotPassForAName() async throws {
    let client = try TestIssuer("client", names: ["client.dc1.consul", "127.0.0.1"], by: root).pair()
    #expect(
      try await send(to: client, trusting: TrustStore(of: root), ServerName("server.dc1.consul"))
        == Self.refused + "certificate is valid for client.dc1.consul, not server.dc1.consul")
    #expect(try await send(to: client, trusting: TrustStore(of: root), ServerName("127.0.0.1")) == "secret")
  }

  @Test(arguments: [
    ("server.eu_west.consul", "server.eu_west.consul", true), ("A.Test", "a.tEST.", true), ("*.test", "a_b.test", true),
    ("*.test", "test", false), ("*.test", "a.b.test", false), ("*.test", ".test", false), ("a*.test", "ab.test", false),
    ("*", "test", false), ("a.test.", "a.test", false), ("a.test.", "a.test.", true),
    ("k.test", "\u{212A}.test", false), ("", "", false),
  ])
  func namesAreComparedByLabel(name: String, host: String, matches: Bool) {
    #expect(CertificateNames.name(name, covers: host) == matches)
  }

  @Test func aNameMayContainAnUnderscore() async throws {
    let server = try TestIssuer("s", names: ["server.eu_west.consul"], by: root).pair()
    #expect(try await send(to: server, trusting: TrustStore(of: root), ServerName("server.eu_west.consul")) == "secret")
  }

  @Test func theCommonNameDoesNotCount() async throws {
    let (trust, name) = (TrustStore(of: root), ServerName("a.test"))
    let legacy = try TestIssuer("a.test", by: root).pair()
    #expect(try await send(to: legacy, trusting: trust, name).contains("a Common Name does not count"))
    let other = try TestIssuer("a.test", names: ["127.0.0.1"], by: root).pair()
    #expect(try await send(to: other, trusting: trust, name).hasPrefix(Self.refused))
  }

  @Test(arguments: TestIssuer.Key.allCases)
  func bothEndsAcceptEveryKindOfKey(_ kind: TestIssuer.Key) async throws {
    let authority = try TestIssuer("CA", isCA: true, key: kind.generate())
    let pair = try TestIssuer("leaf", names: ["a.test"], by: authority, key: kind.generate()).pair()
    #expect(try await send(to: pair, trusting: TrustStore(of: authority)) == "secret")
    #expect(try await send(as: pair, toServerTrusting: TrustStore(of: authority)) == "secret")
  }

  @Test func aServerMayOfferOnlyP521() async throws {
    var server = TLSContext.Options(trust: nil, certificate: try leaf.pair())
    server.curves = [.secp521r1]
    #expect(try await send(to: server, from: TLSContext(.client, .init(trust: nil)), .any) == "secret")
  }

  @Test func anIntermediateNeedsNoRootAndVouchesOnlyForItsOwnCertificates() async throws {
    let trust = TrustStore(of: intermediate)
    #expect(try await send(to: leaf.pair(), trusting: trust) == "secret")
    #expect(try await send(to: leaf.pair(with: intermediate, root), trusting: trust) == "secret")
    #expect(try await send(as: leaf.pair(), toServerTrusting: trust) == "secret")
    let sibling = try TestIssuer("sibling", names: ["a.test"], by: root).pair(with: root)
    #expect(try await send(to: sibling, trusting: trust) == Self.unknown)
    #expect(try await send(as: sibling, toServerTrusting: trust) == "")
    let impostor = try TestIssuer("intermediate", isCA: true)
    #expect(
      try await send(to: TestIssuer("l", names: ["a.test"], by: impostor).pair(), trusting: trust) == Self.unknown)
  }

  @Test func anIntermediateIsTrustedOnlyUntilItExpires() async throws {
    let later = Atomic(0)
    let trusting = try TLSContext(.client, .init(trust: TrustStore(of: intermediate))) {
      Int(Folder.now) + later.load(ordering: .relaxed)
    }
    let server = TLSContext.Options(trust: nil, certificate: try leaf.pair())
    #expect(try await send(to: server, from: trusting, .any) == "secret")
    later.store(2 * 86400, ordering: .relaxed)
    #expect(try await send(to: server, from: trusting, .any).hasPrefix(Self.refused))
  }

  @Test func anExpiredCAIsNamedAndDoesNotHideItsRenewal() async throws {
    let old = try TestIssuer("root", isCA: true, key: root.key, days: -3 ... -2)
    let server = try leaf.pair(with: intermediate)
    #expect(try await send(to: server, trusting: TrustStore(of: old, root)) == "secret")
    let reason = try await send(to: TestIssuer("l", names: ["a.test"], by: old).pair(), trusting: TrustStore(of: old))
    #expect(
      reason.hasPrefix(Self.refused + "certificate has expired") && reason.hasSuffix("(in the certificate of its CA)"))
  }

  @Test func aCertificateOrItsCAMustBeMeantForThisEnd() async throws {
    let wrongUsage = Self.refused + "certificate specifies an incompatible key usage"
    let forClients = try TestIssuer("l", names: ["a.test"], by: root, only: .clientAuth).pair()
    #expect(try await send(to: forClients, trusting: TrustStore(of: root)) == wrongUsage)
    let authority = try TestIssuer("clients", isCA: true, by: root, only: .clientAuth)
    let pair = try TestIssuer("l", names: ["a.test"], by: authority).pair()
    #expect(try await send(to: pair, trusting: TrustStore(of: authority)).hasPrefix(wrongUsage))
    #expect(try await send(as: pair, toServerTrusting: TrustStore(of: authority)) == "secret")
  }

  @Test(arguments: [true, false])
  func aTrustedLeafStandsForItselfAlone(isSelfSigned: Bool) async throws {
    let pinned = try TestIssuer("pinned", names: ["a.test"], by: isSelfSigned ? nil : TestIssuer("other", isCA: true))
    let forged = try TestIssuer("forged", names: ["a.test", "b.test"], by: pinned).pair(with: pinned)
    for trust in [TrustStore(of: pinned), TrustStore(of: pinned, root)] {
      #expect(try await send(to: pinned.pair(), trusting: trust) == "secret")
      #expect(try await send(as: pinned.pair(), toServerTrusting: trust) == "secret")
      for name in ["a.test", "b.test"] {
        #expect(
          try await send(to: forged, trusting: trust, ServerName(name)) == Self.unknown + ": its issuer is not a CA")
      }
      #expect(try await send(as: forged, toServerTrusting: trust) == "")
    }
    #expect(try await send(to: leaf.pair(with: intermediate), trusting: TrustStore(of: pinned, root)) == "secret")
    #expect(
      try await send(as: leaf.pair(with: intermediate), toServerTrusting: TrustStore(of: pinned, root)) == "secret")
  }

  @Test func aRehearsalNamesTheMissingUsageOfAServersCertificate() throws {
    let (folder, server) = (try Folder(), try TestIssuer("s", names: ["a.test"], by: root, only: .serverAuth))
    folder.write("ca.pem", root.pem)
    folder.write("agent.pem", server.pem)
    folder.write("agent-key.pem", try server.key.serializeAsPEM().pemString)
    var settings = folder.settings
    settings.internalRPC.verifiesIncoming = true
    let security = try TransportSecurity(settings)
    #expect(
      security.refusal(by: security, datacenter: "dc1", now: Int(Folder.now))?.contains("lacks clientAuth") == true)
  }

  @Test func theSystemsPlacesMayHoldOtherThings() throws {
    let folder = try Folder()
    let damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"
    let withSettings = leaf.pem.replacing("CERTIFICATE", with: "TRUSTED CERTIFICATE")
    folder.write("other.pem", ["# Comment", damaged, withSettings, root.pem, root.pem].joined(separator: "\r\n"))
    let bundle = "\(folder.path)/other.pem"
    #expect(TrustStore.read(SystemTrust(file: bundle, directories: "/nowhere")) == [root.certificate])
    #expect(try PEMFiles.authorities(file: bundle, directory: "")?.contains(root.certificate) == true)
    // The folder also has a CA, a certificate and a key.
    #expect(TrustStore.read(SystemTrust(file: "/nowhere", directories: "/nowhere:\(folder.path)")).count == 3)
  }
}
