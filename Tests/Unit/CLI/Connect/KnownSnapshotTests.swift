import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulCLI

@Suite struct KnownSnapshotTests {
  private var known = KnownSnapshot()

  init() throws {
    let snapshot = #"{"Clusters": [{"Name": "api", "Endpoints": [{"Port": 1}, {"Port": 2}]}, {"Name": "db"}]}"#
    #expect(try known.take(Array(snapshot.utf8), hash: "1", since: nil) == nil)
  }

  private static func body(_ changes: String) -> [UInt8] { Array(#"{"Endpoints": [\#(changes)]}"#.utf8) }

  @Test func changesReplaceARangeOfEndpoints() throws {
    var known = known
    let body = Self.body(#"{"Cluster": "api", "Start": 1, "Removed": 1, "Added": [{"Port": 3}, {"Port": 4}]}"#)
    #expect(try known.take(body, hash: "2", since: "1")?.map(\.name) == ["api"])
    #expect(known.snapshot.clusters.map { $0.endpoints.map(\.port) } == [[1, 3, 4], []] && known.hash == "2")
  }

  @Test(arguments: [
    (#"{"Cluster": "api", "Removed": 1}"#, "7"), (#"{"Cluster": "api", "Removed": 1}, {"Cluster": "none"}"#, "1"),
    (#"{"Cluster": "api", "Start": 3}"#, "1"), (#"{"Cluster": "api", "Start": -1}"#, "1"),
    (#"{"Cluster": "api", "Removed": -1}"#, "1"), (#"{"Cluster": "api"}, {"Cluster": "api"}"#, "1"),
    (#"{"Cluster": "api", "Start": 1, "Removed": 9223372036854775807}"#, "1"), ("{", "1"),
  ])
  func changesThatDoNotFitLeadToAWholeSnapshot(changes: String, since: String) {
    var copy = known
    #expect(throws: (any Error).self) { try copy.take(Self.body(changes), hash: "2", since: since) }
    #expect(copy.snapshot == known.snapshot && copy.hash.isEmpty)
  }
}
