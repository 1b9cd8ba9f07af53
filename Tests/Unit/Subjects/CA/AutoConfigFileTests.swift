import Model
import Testing

@testable import ProconsulCA

@Suite struct AutoConfigFileTests {
  /// As Consul writes it: every field, and 64-bit numbers as strings.
  private static let ofConsul = """
    {"Config": {"NodeName": "n", "Partition": "", "AutoEncrypt": null,
      "ACL": {"Enabled": true, "Deprecated_DisabledTTL": "", "Tokens": {"AgentMaster": "", "Agent": "t", "ManagedServiceProvider": []}},
      "TLS": {"MinVersion": "tls13", "Deprecated_PreferServerCipherSuites": false}},
     "CARoots": {"QueryMeta": {"Index": "14", "LastContact": "0s"}, "Roots": [
      {"SerialNumber": "18446744073709551615", "NotAfter": "2036-12-26T14:35:09Z", "IntermediateCerts": [], "PrivateKeyBits": 256,
       "RaftIndex": {"CreateIndex": "14", "ModifyIndex": "15"}}]},
     "Certificate": {"SerialNumber": "10", "PrivateKeyPEM": "key", "EnterpriseMeta": {},
      "RaftIndex": {"CreateIndex": "20", "ModifyIndex": "20"}}}
    """

  /// As Proconsul 0.2 writes it: the JSON of the HTTP API.
  private static let ofEarlierRelease = """
    {"Config": {"NodeName": "n", "Partition": "", "ACL": {"Enabled": true, "Tokens": {"Default": "", "Agent": "t"}},
      "TLS": {"MinVersion": "tls13"}},
     "CARoots": {"Roots": [{"SerialNumber": 18446744073709551615, "NotAfter": "2036-12-26T14:35:09Z", "IntermediateCerts": null,
      "PrivateKeyBits": 256, "CreateIndex": 14, "ModifyIndex": 15}]},
     "Certificate": {"SerialNumber": "10", "PrivateKeyPEM": "key", "CreateIndex": 20, "ModifyIndex": 20}}
    """

  @Test func bothFormatsAreReadAlike() throws {
    let read = try AutoConfigResponse(file: Array(Self.ofConsul.utf8))
    let root = try #require(read.caRoots.roots.first?.value)
    #expect(root.serialNumber == .max && root.createIndex == 14 && root.modifyIndex == 15)
    #expect(read.config.acl?.tokens?.agent == "t" && read.certificate?.privateKeyPEM.revealed == "key")
    #expect(try AutoConfigResponse(file: Array(Self.ofEarlierRelease.utf8)) == read)
  }

  @Test func theFileHasOnlyFieldsThatEveryConsulKnows() throws {
    let read = try AutoConfigResponse(file: Array(Self.ofEarlierRelease.utf8))
    let bytes = Array(try read.file().utf8)
    let written = try Dynamic(json: bytes)
    #expect(
      written["Config"] == [
        "NodeName": "n", "ACL": ["Enabled": true, "Tokens": ["Agent": "t"]], "TLS": ["MinVersion": "tls13"],
      ])
    #expect(written["Certificate"]?["RaftIndex"] == ["CreateIndex": "20", "ModifyIndex": "20"])
    #expect(written["Certificate"]?["CreateIndex"] == nil)
    #expect(written["Certificate"]?["EnterpriseMeta"] == [:] && written["CARoots"]?["QueryMeta"] == [:])
    #expect(try AutoConfigResponse(file: bytes) == read)
  }

  @Test(arguments: ["", "[1, 2]", #"{"Certificate": {"RaftIndex": {"CreateIndex": "many"}}}"#])
  func aDamagedFileIsAnError(text: String) {
    #expect(throws: (any Error).self) { try AutoConfigResponse(file: Array(text.utf8)) }
  }
}
