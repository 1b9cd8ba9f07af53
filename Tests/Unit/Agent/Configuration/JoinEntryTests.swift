import Model
import Testing

@testable import ProconsulAgentConfiguration

/// Queries of cloud auto-join in the lists of addresses.
@Suite struct JoinEntryTests {
  private static let lists = [
    ("retry_join", "retry_join = [ENTRY]"), ("retry_join_wan", "start_join_wan = [ENTRY]"),
    ("primary_gateways", #"server = true datacenter = "b" primary_datacenter = "a" primary_gateways = [ENTRY]"#),
    ("auto_config.server_addresses", "auto_config { server_addresses = [ENTRY] }"),
  ]

  @Test(arguments: lists)
  func everyListIsValidated(_ option: String, _ text: String) throws {
    let error = try #require(throws: ConfigurationError.self) {
      try load(text.replacing("ENTRY", with: #""10.0.0.1", "provider=os password=hush""#))
    }
    #expect("\(error)".contains("\(option)[1]: the provider os is not supported") && !"\(error)".contains("hush"))
  }

  @Test(arguments: lists)
  func noListShowsSecrets(_ option: String, _ text: String) throws {
    let loaded = try load(text.replacing("ENTRY", with: #""provider=hcloud api_token=hush", "exec=find hush""#))
    let shown = Dynamic.object(loaded.configuration.debugConfiguration(nodeID: "", version: "")).json
    #expect(shown.contains("provider=hcloud api_token=hidden") && !shown.contains("hush"))
    #expect(!(loaded.warnings + loaded.configuration.inertWarnings).joined().contains("hush"))
  }

  @Test func queriesAreNotTemplates() throws {
    let entries = ["exec=docker inspect -f {{.Address}} consul", "provider=hcloud api_token={{a"]
    #expect(try load("retry_join = \(entries)").configuration.join.lan == entries)
  }

  @Test func serversCannotSendQueries() throws {
    var flags = AgentFlags()
    flags.fragments = [#"data_dir = "/tmp/x" bind_addr = "127.0.0.1" retry_join = ["exec=own"]"#]
    var loader = ConfigurationLoader(flags: flags, host: .fake())
    loader.automatic["retry_join"] = ["exec=theirs", "10.0.0.1:8301", "provider=k8s", "{{ GetPrivateIP }}"]
    let loaded = try loader.load()
    #expect(loaded.configuration.join.lan == ["10.0.0.1:8301", "exec=own"])
    #expect(loaded.warnings.contains { $0.hasPrefix("auto_config: ignoring entries of retry_join") })
  }
}
