import Model
import Testing

@testable import ProconsulAgentConfiguration

@Suite struct ReportedConfigurationTests {
  private func reported(_ text: String = "", changing changes: DynamicObject = DynamicObject()) throws
    -> ReportedConfiguration
  {
    var shown = try load(text).configuration.debugConfiguration(nodeID: "", version: "1.21.4")
    for (name, value) in changes { shown[name] = value }
    return ReportedConfiguration(debugConfig: .object(shown))
  }

  @Test(arguments: [
    "", "server = true bootstrap_expect = 3", "server = true bootstrap_expect = 1 ui_config { enabled = true }",
    "ports { grpc = 8502 } auto_encrypt { tls = true } tls { defaults { ca_file = \"/ca\" verify_outgoing = true } }",
    "auto_config { enabled = true intro_token = \"t\" server_addresses = [\"a\"] } tls { defaults { verify_outgoing = true } }",
    "encrypt = \"cHJvY29uc3VsIG1vdmVzIQ==\" telemetry { dogstatsd_addr = \"unix:///run/dsd.socket\" }",
  ])
  func aValidConfigurationStaysValid(text: String) throws {
    let configuration = try reported(text)
    #expect(configuration.errors == [])
    #expect(configuration.ineffective.map(\.path) == [])
  }

  @Test func aCAProviderIsNotJudgedWithoutItsOptions() throws {
    #expect(try reported(changing: DynamicObject([("ConnectCAProvider", "vault")])).errors == [])
  }

  @Test func errorsOfSeveralBlocksAreAllListed() throws {
    let changes: Dynamic = ["RaftProtocol": 2, "SegmentName": "dmz", "Telemetry": ["StatsdAddr": "http://a"]]
    let errors = try reported(changing: changes.object ?? DynamicObject()).errors
    #expect(errors.count == 3)
    for word in ["raft_protocol", "segments", "statsd_address"] { #expect(errors.contains { $0.contains(word) }) }
  }

  @Test func optionsWithoutEffectAreNamed() throws {
    let configuration = try reported("reporting { license { enabled = true } } telemetry { circonus_api_app = \"a\" }")
    #expect(
      configuration.ineffective.map(\.path).sorted() == ["reporting.license.enabled", "telemetry.circonus_api_app"])
  }

  @Test func aStoredCAConfigurationIsJudgedLikeOneInAFile() {
    func errors(_ provider: String, _ config: Dynamic) -> [String] {
      ReportedConfiguration(caProvider: provider, config: config.object ?? DynamicObject()).errors
    }
    #expect(errors("consul", ["LeafCertTTL": 7_200_000_000_000, "RotationPeriod": "2160h", "PrivateKey": .null]) == [])
    #expect(errors("vault", ["Address": "https://vault", "RootPKIPath": "root", "IntermediatePKIPath": "leaf"]) == [])
    let login: Dynamic = ["Type": "kubernetes", "Params": ["role": "consul"]]
    #expect(errors("vault", ["Address": "https://vault", "IntermediatePKIPath": "leaf", "AuthMethod": login]) == [])
    #expect(errors("consul", ["LeafCertTTL": "1m"]).count == 1)
    #expect(errors("other", [:]).count == 1)
  }
}
