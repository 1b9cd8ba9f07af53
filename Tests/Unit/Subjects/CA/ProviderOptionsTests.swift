import Model
import Testing

@testable import ProconsulCA
@testable import ProconsulCertificates
@testable import ProconsulKernel
@testable import ProconsulStore

/// What the options of the built-in provider may be.
@Suite struct ProviderOptionsTests {
  private static func problem(_ config: DynamicMap) -> String? {
    do throws(ServerError) {
      _ = try ProviderOptions(config)
      return nil
    } catch {
      return error.description
    }
  }

  private static func map(_ members: (String, Dynamic)...) -> DynamicMap {
    DynamicMap(DynamicObject(members.map { (key: $0.0, value: $0.1) }))
  }

  @Test func withoutOptionsThereAreSensibleOnes() throws {
    let options = try ProviderOptions(DynamicMap())
    #expect(options.leafLifetime == .hours(72) && options.rootLifetime == .hours(87600))
    #expect(options.keyKind == .p256)
    #expect(
      options.providerID
        == "fb:50:9b:45:1a:65:15:c1:68:57:73:5f:da:cd:b8:0d:0f:e2:26:eb:68:66:43:11:85:9d:67:a9:7a:56:9c:b9")
  }

  @Test func refusalsSayWhatIsWrong() {
    let table: [(DynamicMap, String)] = [
      (Self.map(("LeafCertTTL", "1m")), "LeafCertTTL is too short: use at least 1h0m0s"),
      (Self.map(("LeafCertTTL", "9000h")), "LeafCertTTL is too long: use at most 8760h0m0s"),
      (
        Self.map(("LeafCertTTL", "2h"), ("IntermediateCertTTL", "3h")),
        "IntermediateCertTTL is under three times LeafCertTTL: use at least 6h0m0s"
      ),
      (
        Self.map(("LeafCertTTL", "soon")),
        "LeafCertTTL is not a duration: time: invalid duration \"soon\""
      ),
      (
        Self.map(("RootCertTTL", "1h")),
        "RootCertTTL 1h0m0s must exceed IntermediateCertTTL 8760h0m0s"
      ),
      (
        Self.map(("PrivateKeyType", "dsa"), ("PrivateKeyBits", 1024)), "unsupported PrivateKeyType: use ec or rsa"
      ),
      (
        Self.map(("PrivateKeyType", "rsa"), ("PrivateKeyBits", 100)),
        "unsupported PrivateKeyBits for an RSA key: use 2048 or 4096"
      ),
      (
        Self.map(("PrivateKeyType", "ec"), ("PrivateKeyBits", 255)),
        "unsupported PrivateKeyBits for an EC key: use 224, 256, 384 or 521"
      ),
      (
        Self.map(("PrivateKey", ["pem"])),
        "PrivateKey must be of type string, not [\"pem\"]"
      ),
      (
        Self.map(("PrivateKeyBits", "many")),
        "PrivateKeyBits must be of type int, not \"many\""
      ),
    ]
    for (config, text) in table { #expect(Self.problem(config) == "invalid CA configuration: \(text)") }
    #expect(Self.problem(Self.map(("Bogus", 1), ("PrivateKeyBits", .double(384)))) == nil)
  }

  @Test func otherKeysNeedAnotherRoot() throws {
    let usual = try ProviderOptions(DynamicMap())
    #expect(try ProviderOptions(Self.map(("LeafCertTTL", "1h"))).providerID == usual.providerID)
    #expect(try ProviderOptions(Self.map(("PrivateKeyBits", 384))).providerID != usual.providerID)
    #expect(try ProviderOptions(Self.map(("PrivateKeyType", "rsa"))).keyKind == .rsa(bits: 2048))
    #expect(try ProviderOptions(Self.map(("PrivateKeyBits", "384"))).keyKind == .p384)
  }
}
