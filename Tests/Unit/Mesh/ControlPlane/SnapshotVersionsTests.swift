import Basics
import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulControlPlane

@Suite struct SnapshotVersionsTests {
  private static func source(_ number: Int) -> EndpointSource {
    var source = EndpointSource()
    source.service = "service-\(number)"
    return source
  }

  /// - Parameter sources: the number of each cluster's source.
  private static func versions(_ sources: [Int], ports: [Int: [Int]]) -> SnapshotVersions {
    var snapshot = ProxySnapshot()
    snapshot.identity.privateKey = Secret("KEY")
    snapshot.clusters = sources.enumerated().map { place, number in
      var cluster = ProxyCluster()
      cluster.name = "cluster-\(place)"
      cluster.source = source(number)
      return cluster
    }
    let found = Set(sources).map { (source($0), endpoints(ports[$0] ?? [], of: $0)) }
    return SnapshotVersions(SnapshotFrame(snapshot), Dictionary(uniqueKeysWithValues: found))
  }

  private static func endpoints(_ ports: [Int], of number: Int) -> HashedEndpoints {
    HashedEndpoints(ports.map { ProxyEndpoint("192.0.2.1", $0) }, of: source(number))
  }

  @Test(arguments: UInt64(1)...20)
  func aProxyThatAppliesChangesHasTheWholeSnapshot(_ seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let sources = [0, 1, 1, 2]
    var ports: [Int: [Int]] = [:]
    var versions = Self.versions(sources, ports: ports)
    var proxy = (snapshot: versions.snapshot, hash: versions.hash)
    versions.markDelivered()
    for step in 0..<60 {
      for _ in 0..<Int.random(in: 0..<4, using: &random) {
        let number = Int.random(in: 0..<4, using: &random)
        ports[number] = [1, 1, 2, 3, 4].filter { _ in Bool.random(using: &random) }
        versions.set(Self.endpoints(ports[number] ?? [], of: number), of: Self.source(number))
      }
      let whole = Self.versions(sources, ports: ports)
      #expect((whole.hash == proxy.hash) == (whole.snapshot == proxy.snapshot), "seed \(seed), step \(step)")
      let sent = try #require(versions.changes(since: proxy.hash)).json
      versions.markDelivered()
      let changed = proxy.snapshot.apply(try SnapshotChanges(json: sent.utf8))
      proxy.hash = versions.hash
      #expect(
        changed != nil && proxy.snapshot == whole.snapshot && proxy.hash == whole.hash, "seed \(seed), step \(step)")
    }
  }

  @Test(arguments: [3, 300]) func oneMoreInstanceIsAllThatIsSent(count: Int) {
    var versions = Self.versions(Array(0..<count), ports: [1: Array(10..<10 + count)])
    let hash = versions.hash
    versions.markDelivered()
    versions.set(Self.endpoints([10, 7] + Array(11..<10 + count), of: 1), of: Self.source(1))
    let added = #"[{"Address":"192.0.2.1","Port":7,"IsHealthy":true}]"#
    #expect(
      versions.changes(since: hash)?.json
        == #"{"Endpoints":[{"Cluster":"cluster-1","Start":1,"Removed":0,"Added":\#(added)}]}"#)
  }

  @Test func aProxyThatMissedAResponseGetsNoChanges() {
    var versions = Self.versions([0], ports: [:])
    let hash = versions.hash
    versions.markDelivered()
    versions.set(Self.endpoints([1], of: 0), of: Self.source(0))
    versions.markDelivered()
    #expect(versions.changes(since: hash) == nil && versions.changes(since: "") == nil)
  }
}
