import Model
import ProconsulCertificates
import Testing

@testable import ProconsulKubernetes

struct ServerCompanionTests {
  @Test(arguments: [
    (#""Name": "s0", "Voter": true, "Healthy": true, "Address": "10.1.0.7:8300""#, true),
    (#""Name": "s0", "Voter": false, "Healthy": true, "Address": "10.1.0.7:8300""#, false),
    (#""Name": "s0", "Voter": true, "Healthy": false, "Address": "10.1.0.7:8300""#, false),
    (#""Name": "s0", "Voter": true, "Healthy": true, "Address": "10.1.0.6:8300""#, false),
    (#""Name": "s1", "Voter": true, "Healthy": true, "Address": "10.1.0.7:8300""#, false),
  ])
  func aServerIsReadyOnceThisPodIsAHealthyVoter(server: String, isReady: Bool) {
    let health = document(#"{"Servers": [{\#(server)}]}"#)
    #expect(VoterCheck.isHealthyVoter("s0", at: "10.1.0.7", in: health) == isReady)
  }

  @Test func theCertificateNamesTheServerAndItsServices() {
    var settings = ServerCompanion.Settings()
    settings.nodeName = "s0"
    #expect(
      ServerCertificate.dnsNames(settings, namespace: "mesh") == [
        "server.dc1.consul", "s0.server.dc1.consul", "localhost", "consul-server", "consul-server.mesh",
        "consul-server.mesh.svc", "consul-api", "consul-api.mesh", "consul-api.mesh.svc",
      ])
  }

  @Test func theAgentOfANodeGetsNoNameOfAServer() {
    var settings = ServerCompanion.Settings()
    settings.isOfNode = true
    #expect(ServerCertificate.dnsNames(settings, namespace: "mesh") == ["client.dc1.consul", "localhost"])
  }

  @Test func secondariesLearnEachWANAddressOnce() {
    let waiting = document(#"{"Service": {"Kind": "mesh-gateway"}}"#)
    let ready = document(
      #"{"Service": {"Kind": "mesh-gateway", "TaggedAddresses": {"wan": {"Address": "fd00::1", "Port": 443}}}}"#)
    #expect(FederationSecret.serverConfiguration(primary: "dc1", gateways: .array([waiting]))?.json == nil)
    let configuration = FederationSecret.serverConfiguration(primary: "dc1", gateways: .array([ready, waiting, ready]))
    #expect(configuration?.member("primary_gateways").json == #"["[fd00::1]:443"]"#)
  }

  @Test func aFeatureThatIsOffProtectsNoSecret() {
    var settings = ServerCompanion.Settings()
    #expect(settings.lastingSecrets == ["gossip-encryption-key", "bootstrap-acl-token", "ca-key"])
    settings.usesACLs = false
    #expect(settings.lastingSecrets == ["gossip-encryption-key", "ca-key"])
  }

  @Test(
    arguments: [(100, 100, false), (3600, 7200, false), (3600, 100, true), (-100, 100, true)] as [(Int, Int, Bool)])
  func aCertificateIsRenewedWhenItsLifetimeNoLongerFits(issuedFor: Int, configured: Int, isDue: Bool) throws {
    let authority = try IssuedCertificate.authority("test", lifetime: .seconds(86400))
    let issued = try IssuedCertificate(names: ["a"], lifetime: .seconds(issuedFor), by: authority)
    #expect(IssuedCertificate.isDue(issued.certificate, lifetime: .seconds(configured)) == isDue)
  }

  @Test func aRenewedCAVerifiesWhatTheFormerOneIssued() throws {
    let former = try IssuedCertificate.authority("Consul Agent CA", lifetime: .seconds(86400))
    let issued = try IssuedCertificate(names: ["a"], lifetime: .seconds(60), by: former)
    #expect(
      try ServerCertificate.renewal(of: former.certificate.pem, key: former.key.pem, lifetime: .seconds(86400)) == nil)
    let renewed = try #require(
      try ServerCertificate.renewal(of: former.certificate.pem, key: former.key.pem, lifetime: .seconds(100)))
    #expect(try SignedCertificate(pem: issued.certificate).isSigned(by: SignedCertificate(pem: renewed)))
  }

  @Test func somebodyElsesCAIsNeitherRenewedNorReplaced() throws {
    let theirs = try IssuedCertificate.authority("Example CA", lifetime: .seconds(86400))
    let ours = try IssuedCertificate.authority("Consul Agent CA", lifetime: .seconds(86400))
    #expect(
      try ServerCertificate.renewal(of: theirs.certificate.pem, key: theirs.key.pem, lifetime: .seconds(100)) == nil)
    #expect(ServerCertificate.publication(of: ours.certificate.pem, over: theirs.certificate.pem) == nil)
  }

  @Test(arguments: [nil, "", "not PEM"]) func aMissingCertificateIsDue(pem: String?) {
    #expect(IssuedCertificate.isDue(pem, lifetime: .seconds(3600)))
  }
}
