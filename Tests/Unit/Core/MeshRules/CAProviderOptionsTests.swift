import Model
import ProconsulMeshRules
import Testing

@Suite struct CAProviderOptionsTests {
  private static func vault(_ changes: Dynamic) -> DynamicMap {
    var config = DynamicMap()
    let usual: Dynamic = ["Address": "https://v:8200/", "Token": "t", "RootPKIPath": "r", "IntermediatePKIPath": "/i/"]
    for (key, value) in (usual.object?.members ?? []) + (changes.object?.members ?? []) { config[key] = value }
    return config
  }

  private static func login(_ type: String, _ parameters: Dynamic) -> Dynamic {
    ["Token": "", "auth_method": [["type": .string(type), "params": [parameters]]]]
  }

  private static let mistakes: [(Dynamic, String)] = [
    (["Address": "v:8200"], "must be the URL"), (["Address": "https://user:secret@v"], "must be the URL"),
    (["Token": ""], "no credentials"), (["Token": "a\r\nb"], "without spaces"), (["token": "u"], "given twice"),
    (["AuthMethod": ["Type": "jwt"]], "both Token and AuthMethod"), (["RootPKIPath": ""], "RootPKIPath is missing"),
    (["RootPKIPath": "i"], "are the same"), (["RootPKIPath": "a/../sys"], "path of a mount"),
    (["IntermediatePKIPath": "a?b"], "path of a mount"), (["CertFile": "c"], "belong together"),
    (["TLSSkipVerify": "maybe"], "true or false"), (["PrivateKey": "k"], "no option \"PrivateKey\""),
    (["PrivateKeyBits": .double(224)], "224 bits"), (["CSRMaxPerSecond": "many"], "must be a number"),
    (login("userpass", [:]), "unsupported AuthMethod.Type"), (login("approle", [:]), "set role_id_file_path"),
    (login("jwt", ["jwt": "j", "path": "p"]), "both jwt and path"),
    (login("aws", ["type": "ec2"]), "only the type iam"),
    (login("kubernetes", ["role": "r", "rolle": "r"]), "no option \"rolle\""),
    (login("jwt", ["path": "p", "remove_jwt_after_reading": true]), "is not supported"),
    (login("gcp", ["role": "r", "type": "iam"]), "set service_account_email"),
    (login("azure", ["role": "r"]), "set resource"),
  ]

  @Test(arguments: mistakes) func aMistakeIsNamed(changes: Dynamic, reason: String) {
    let error = #expect(throws: CAOptionError.self) {
      try CAProviderKind.vault.check(Self.vault(changes), isPrimary: true)
    }
    #expect(error?.description.contains(reason) == true)
  }

  @Test func optionsAreReadInEverySpelling() throws {
    let config = Self.vault(["namespace": "all", "root_pki_namespace": "top", "tls_skip_verify": true])
    try CAProviderKind.vault.check(config, isPrimary: true)
    let options = try VaultOptions(config, isPrimary: true)
    #expect(options.address == "https://v:8200" && options.tls.skipsVerification)
    #expect(options.root.namespace == "top" && options.intermediate.namespace == "all")
    #expect(options.intermediate.path == "i")
    #expect(CAProviderKind.spellingCommonOptions(Self.vault(["leaf_cert_ttl": "2h"]))["LeafCertTTL"] == "2h")
  }

  @Test func whatConsulHasStoredMayBeSentBack() throws {
    let stored = Self.vault(["Unknown": 1])
    try CAProviderKind.vault.check(stored, isPrimary: true, stored: stored)
  }

  @Test(arguments: [["Token": "s3cret"], login("approle", ["role_id": "s3cret", "secret_id": "s3cret2"])])
  func secretsAreHiddenAndKeptForTheSameAddressOnly(changes: Dynamic) throws {
    let stored = Self.vault(changes)
    var shown = VaultSecrets.hidden(stored)
    #expect(!Dynamic.object(shown.members).json.contains("s3cret"))
    #expect(try VaultSecrets.restored(shown, from: stored) == stored)
    #expect(throws: CAOptionError.self) { try VaultSecrets.restored(shown, from: nil) }
    shown["Address"] = "https://other:8200"
    #expect(throws: CAOptionError.self) { try VaultSecrets.restored(shown, from: stored) }
  }

  @Test func namesOfFilesAreShown() {
    let stored = Self.vault(Self.login("approle", ["role_id_file_path": "/a", "secret_id_file_path": "/b"]))
    #expect(VaultSecrets.hidden(stored) == stored)
  }

  @Test(
    arguments: [
      ["ExistingARN": "arn:aws:acm-pca:example.com/:1:certificate-authority/a"], ["PrivateKeyBits": 384],
      ["LeafCertTTL": "23h"], ["Region": "eu-west-1"],
    ] as [Dynamic])
  func whatAWSCannotDoIsRefused(config: Dynamic) {
    #expect(throws: CAOptionError.self) {
      try CAProviderKind.aws.check(DynamicMap(config.object ?? DynamicObject()), isPrimary: true)
    }
  }
}
