import Model
import ProconsulCertificates
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore

/// With what a test cluster of Consul 1.10 kept for its root.
@Suite struct StoredAuthorityTests {
  private static let id =
    "07:80:c8:de:f6:41:86:29:8f:9c:b8:17:d6:48:c2:d5:c5:5c:7f:0c:03:f7:cf:97:5a:a7:c1:68:aa:23:ae:81"

  private static let key = """
    -----BEGIN EC PRIVATE KEY-----
    MHcCAQEEIK4vOM2c/hDzuyKyXmF/4k9+6tsR/sjkUlPXurjvPlb6oAoGCCqGSM49
    AwEHoUQDQgAEBNpHuxcSsPNr/yQJooPwgJ7tgqEp1Sp8dQ67JUcUxlvYSLzh6zhx
    J2VoYOCktKMgCLy+UmGv9rl9C5OnEp24rg==
    -----END EC PRIVATE KEY-----
    """

  private static let certificate = """
    -----BEGIN CERTIFICATE-----
    MIICDjCCAbOgAwIBAgIBDTAKBggqhkjOPQQDAjAwMS4wLAYDVQQDEyVwcmktY2Vy
    djhxOS5jb25zdWwuY2EuNDNkNjExZjQuY29uc3VsMB4XDTI2MTEyMTAwMTcxOVoX
    DTM2MTEyMTAwMTcxOVowMDEuMCwGA1UEAxMlcHJpLWNlcnY4cTkuY29uc3VsLmNh
    LjQzZDYxMWY0LmNvbnN1bDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABATaR7sX
    ErDza/8kCaKD8ICe7YKhKdUqfHUOuyVHFMZb2Ei84es4cSdlaGDgpLSjIAi8vlJh
    r/a5fQuTpxKduK6jgb0wgbowDgYDVR0PAQH/BAQDAgGGMA8GA1UdEwEB/wQFMAMB
    Af8wKQYDVR0OBCIEIK5Sm8Lh78yTfocK1HCAfB8OYc+BxgLA5W+YGrgsDWlBMCsG
    A1UdIwQkMCKAIK5Sm8Lh78yTfocK1HCAfB8OYc+BxgLA5W+YGrgsDWlBMD8GA1Ud
    EQQ4MDaGNHNwaWZmZTovLzQzZDYxMWY0LTUwMjEtOTA1Mi00ZjZlLTM5NTUzNzA2
    YzZkNS5jb25zdWwwCgYIKoZIzj0EAwIDSQAwRgIhAJjentjbV90Jj8ju+aVl/oRR
    TOFmIO2RKHGvRvcGRa0lAiEAp/RxoqRE6ekLrjkCFEHBKfgTDjz0J6rR7uz1W46M
    tm8=
    -----END CERTIFICATE-----
    """

  private func keep(_ id: String, _ key: String, in store: StateStore, index: UInt64) {
    var state = CAProviderState()
    (state.id, state.privateKey) = (id, Secret(key))
    var request = CARequest(.setProviderState)
    request.providerState = state
    store.apply(index: index, .certificateAuthority(request))
  }

  @Test func theKeyTellsWhichStateIsThatOfARoot() throws {
    let store = StateStore()
    var root = CARoot()
    root.rootCert = Self.certificate
    keep("00", "", in: store, index: 1)
    keep("01", "unreadable", in: store, index: 2)
    #expect(try store.current.storedAuthority(under: root) == nil)
    keep(Self.id, Self.key, in: store, index: 3)
    let stored = try #require(try store.current.storedAuthority(under: root))
    #expect(stored.id == Self.id && stored.authority.key.publicKey == stored.authority.certificate.publicKey)
    #expect(stored.authority.certificate.keyIdentifier == stored.authority.key.publicKey.identifier)
    // Later releases call the same options something else.
    #expect(try ProviderOptions(DynamicMap()).providerID != Self.id)
  }
}
