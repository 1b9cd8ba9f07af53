import Model
import Testing

@testable import ProconsulAgent
@testable import ProconsulAgentConfiguration
@testable import ProconsulCA

@Suite struct AutoConfigValuesTests {
  private static let suite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"

  private func configuration(_ text: String = "", automatic: AutoConfigSettings = .init()) throws
    -> RuntimeConfiguration
  {
    var flags = AgentFlags()
    flags.fragments = ["data_dir = \"/nowhere\" bind_addr = \"127.0.0.1\"", text]
    var loader = ConfigurationLoader(flags: flags)
    loader.automatic = automatic.values
    return try loader.load().configuration
  }

  private func client(version: String, suites: String = "") throws -> RuntimeConfiguration.TLS.Interface {
    var settings = AutoConfigSettings()
    settings.tls = .init()
    settings.tls?.minVersion = version
    settings.tls?.cipherSuites = suites
    return try configuration(automatic: settings).tls.internalRPC
  }

  @Test(arguments: [("TLSv1_0", "tls10"), ("TLSv1_1", "tls11"), ("TLSv1_2", ""), ("TLSv1_3", "tls13")])
  func versionsTravelUnderTheirOldNames(version: String, sent: String) throws {
    let server = try configuration("tls { defaults { tls_min_version = \"\(version)\" } }")
    #expect(AutoConfigSettings(server, key: nil, servers: []).tls?.minVersion == sent)
    #expect(try client(version: sent).minVersion.rawValue == version)
    #expect(try client(version: version).minVersion.rawValue == version)
  }

  @Test func cipherSuitesOfOlderServersDoNotStopTheClient() throws {
    #expect(try client(version: "tls13", suites: Self.suite).cipherSuites == [])
    let mixed = "TLS_RSA_WITH_3DES_EDE_CBC_SHA,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,\(Self.suite)"
    #expect(
      try client(version: "tls12", suites: mixed).cipherSuites == [
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", Self.suite,
      ])
    #expect(throws: ConfigurationError.self) { try client(version: "tls12", suites: "TLS_RSA_WITH_3DES_EDE_CBC_SHA") }
  }

  @Test func everyTokenOfTheAnswerIsUsed() throws {
    // Fields 1 to 5 of `config.ACLTokens`.
    let bytes = Array("\u{0A}\u{01}m\u{12}\u{01}r\u{1A}\u{01}e\u{22}\u{01}d\u{2A}\u{01}a".utf8)
    var settings = AutoConfigSettings()
    settings.acl = .init()
    settings.acl?.tokens = try AutoConfigSettings.Tokens(protobuf: bytes)
    let names = ["initial_management", "replication", "agent_recovery", "default", "agent"]
    #expect(names.map { settings.values.string("acl.tokens.\($0)") } == ["m", "r", "e", "d", "a"])
  }
}
