import Model
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel

/// Which servers may get a config entry with a field that Consul added after 1.21.4.
@Suite struct EntryFieldFeatureTests {
  private static let builds = ["1.21.4:x", "1.21.5:x", "2.0.0:x", "2.1.0:x"]

  /// The last part is the first of `builds` that knows the entry.
  static let entries: [(ConfigEntryKind, String, String)] = [
    (.serviceDefaults, #"{"UpstreamConfig": {"Defaults": {"PassiveHealthCheck": {"MaxFailures": 1}}}}"#, "1.21.4:x"),
    (.serviceDefaults, #"{"MaxRequestHeadersKB": 96}"#, "1.21.5:x"),
    (
      .serviceDefaults, #"{"UpstreamConfig": {"Overrides": [{"PassiveHealthCheck": {"Consecutive5xx": 0}}]}}"#,
      "2.0.0:x"
    ),
    (.serviceDefaults, #"{"UpstreamConfig": {"Defaults": {"Limits": {"PassiveHealthCheck": {}}}}}"#, "2.1.0:x"),
    (.ingressGateway, #"{"Defaults": {"PassiveHealthCheck": {"ConsecutiveGatewayFailure": 1}}}"#, "2.0.0:x"),
    (.apiGateway, #"{"Listeners": [{"Protocol": "http"}]}"#, "1.21.4:x"),
    (.apiGateway, #"{"Listeners": [{"MaxRequestHeadersKB": 96}]}"#, "1.21.5:x"),
    (.apiGateway, #"{"Listeners": [{"TLS": {"SDS": {"CertResource": "c"}}}]}"#, "2.0.0:x"),
    (.apiGateway, #"{"TLS": {"Enabled": true}}"#, "2.0.0:x"),
    (.apiGateway, #"{"Defaults": {"MaxConnections": 1}}"#, "2.0.0:x"),
    (.apiGateway, #"{"Defaults": {"PassiveHealthCheck": {}}}"#, "2.1.0:x"),
    (.apiGateway, #"{"Listeners": [{"Protocol": "grpc"}]}"#, "2.1.0:x"),
    (.httpRoute, #"{"Rules": [{"Services": [{"Limits": {}}]}]}"#, "2.0.0:x"),
    (.httpRoute, #"{"Rules": [{"Matches": [{"Headers": [{"Invert": true}]}]}]}"#, "2.1.0:x"),
    (.tcpRoute, #"{"Services": [{"TLS": {"SDS": {"CertResource": "c"}}}]}"#, "2.0.0:x"),
    (.mesh, #"{"TLS": {"Outgoing": {"ECDHCurves": ["X25519"]}}}"#, "2.1.0:x"),
  ]

  /// The entries arrive as a leader that runs Consul logs them.
  @Test(arguments: entries)
  func aFieldNeedsTheReleaseThatAddedIt(kind: ConfigEntryKind, fields: String, first: String) throws {
    var writer = MessagePackWriter()
    try Dynamic(json: Array(fields.utf8)).encode(&writer)
    let entry = try writer.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try ConfigEntry.read(kind, &reader)
    }
    func knows(_ build: String) throws -> Bool {
      let software = try #require(ServerSoftware(build: build))
      return entry.features.allSatisfy { $0.isKnown(to: software) }
    }
    #expect(try Self.builds.first(where: knows) == first)
    #expect(try knows("1.21.4:proconsul-0.4.3") == (first == Self.builds[0]))
    #expect(try knows(Release.build))
    #expect(entry.restoredFeatures == entry.features)
  }
}
