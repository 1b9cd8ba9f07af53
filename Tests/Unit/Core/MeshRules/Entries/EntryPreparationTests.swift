import Model
import ProconsulMeshRules
import Testing

@Suite struct EntryPreparationTests {
  @Test("every kind has rules", arguments: ConfigEntryKind.allCases)
  func hasRules(_ kind: ConfigEntryKind) {
    let entry = ConfigEntry(kind.type.init())
    do throws(ConfigEntryError) {
      _ = try entry.prepared()
    } catch {
      #expect(!error.description.hasSuffix("has no rules"))
    }
  }

  @Test func `the hash covers the content, not indexes or status`() throws {
    let body = try json(#"{"Kind": "tcp-route", "Name": "t", "Services": [{"Name": "db"}]}"#)
    let entry = try ConfigEntry(body: body).prepared()
    var later = entry
    later.record.common.createIndex = 7
    later.record.common.modifyIndex = 8
    var route = try #require(later.as(TCPRoute.self))
    var condition = GatewayCondition()
    condition.type = "Accepted"
    route.status.conditions = [condition]
    #expect(try ConfigEntry(route).prepared().record.common.hash == entry.record.common.hash)
    #expect(try #require(ConfigEntry(route).prepared().as(TCPRoute.self)).status == route.status)
    route.services = []
    #expect(try ConfigEntry(route).prepared().record.common.hash != entry.record.common.hash)
    #expect(entry.record.common.hash != 0)
  }

  @Test func `metadata has limits`() throws {
    var defaults = ServiceDefaults(name: "web")
    defaults.common.meta = StringMap((0..<65).map { (key: "key-\($0)", value: "") })
    #expect(throws: ConfigEntryError("1 error occurred:\n\t* Meta has too many pairs; reduce them to 64 or fewer\n\n"))
    {
      try ConfigEntry(defaults).prepared()
    }
    let key = String(repeating: "k", count: 129)
    defaults.common.meta = StringMap([(key: key, value: String(repeating: "v", count: 513))])
    #expect(
      throws: ConfigEntryError(
        "2 errors occurred:\n\t* the Meta key \"\(key)\" is too long; shorten it to 128 bytes\n\t* the Meta "
          + "value of \"\(key)\" is too long; shorten it to 512 bytes\n\n")
    ) { try ConfigEntry(defaults).prepared() }
  }

  // MARK: Inline certificates

  private struct Inspection: CertificateInspection {
    var key: KeyFacts?
    var certificate: KeyFacts?

    func privateKey(pem: String) -> KeyFacts? { pem == "key" ? key : nil }
    func certificateKey(pem: String) -> KeyFacts? { pem == "certificate" ? certificate : nil }
  }

  private func check(_ inspection: Inspection, certificate: String = "certificate", key: String = "key") -> String? {
    var entry = InlineCertificate(name: "c")
    entry.certificate = certificate
    entry.privateKey = key
    do throws(ConfigEntryError) {
      _ = try ConfigEntry(entry).prepared(inspection)
      return nil
    } catch {
      return error.description
    }
  }

  @Test func `an inline certificate needs a matching and strong key`() {
    let strong = KeyFacts(rsaBits: 2048, publicKey: [1])
    let curve = KeyFacts(publicKey: [2])
    #expect(check(Inspection(key: strong, certificate: strong)) == nil)
    #expect(check(Inspection(key: curve, certificate: curve)) == nil)
    #expect(check(Inspection(key: strong), key: "") == "PrivateKey holds no readable key; paste it in PEM format")
    #expect(
      check(Inspection(key: strong, certificate: strong), certificate: "")
        == "Certificate holds no readable certificate; paste it in PEM format")
    let weak = KeyFacts(rsaBits: 1024, publicKey: [1])
    #expect(
      check(Inspection(key: weak, certificate: weak)) == "the RSA key is too weak; generate one with 2048 bits or more")
    #expect(
      check(Inspection(key: curve, certificate: strong))
        == "PrivateKey and Certificate use different algorithms; supply the key that the certificate was issued for")
    #expect(
      check(Inspection(key: KeyFacts(publicKey: [3]), certificate: curve))
        == "PrivateKey belongs to another certificate; supply the key that Certificate was issued for")
  }
}
