import Basics
import Model
import ProconsulProxySpec
import Testing
import ProconsulTestSupport
@testable import ProconsulXDS

@Suite struct IncrementalEncoderTests {
  /// A proxy with a listener, a route table and a cluster for each service. A service's variant decides what they contain.
  private func snapshot(_ variants: [Int: Int], setting: Int) throws -> ProxySnapshot {
    var snapshot = ProxySnapshot.sidecar
    snapshot.identity.certificate = "certificate \(setting % 3)"
    snapshot.fetchTimeout = setting % 2 == 0 ? .zero : .seconds(3)
    snapshot.tokenProviders = [
      try JWTProvider(
        json: #"{"Name": "okta", "Issuer": "\#(setting)", "JSONWebKeySet": {"Local": {"JWKS": "e30="}}}"#.utf8)
    ]
    var listener = ProxyListener("outbound_listener", "127.0.0.1", 15001, .outbound)
    listener.isRedirected = true
    listener.defaultChain = try ListenerChain(json: #"{"Label": "rest", "Cluster": "rest"}"#.utf8)
    var table = RouteTable()
    table.name = "shared"
    table.validatesClusters = setting % 2 == 0 ? nil : true
    for (number, variant) in variants.sorted(by: { $0.key < $1.key }) {
      var cluster = try ProxyCluster.mesh("service-\(number)")
      if variant % 2 == 0 { cluster.connectTimeout = .seconds(9) }
      if variant % 7 == 0 { cluster.discovery = .fixed }
      if variant % 11 == 0 { cluster.tls?.roots = ["root of a peer"] }
      snapshot.clusters.append(cluster)

      var host = RouteTable("service-\(number)", to: cluster.name).hosts[0]
      host.domains = ["service-\(number)"]
      if variant % 3 == 0 { host.routes[0].handling.prefixRewrite = "/v\(variant)" }
      if variant == 1 {
        host.routes[0].tokens = [try IntentionJWTRequirement(json: #"{"Providers": [{"Name": "okta"}]}"#.utf8)]
      }
      if variant == 2 {
        host.routes[0].rateLimit = try RouteRateLimit(json: #"{"RequestsPerSecond": 1, "Burst": 1}"#.utf8)
      }
      table.hosts.append(host)

      var chain = ListenerChain()
      chain.label = "upstream.service-\(number)"
      chain.match.destinations = ["240.0.0.\(number)/32"]
      if variant % 5 == 0 {
        chain.cluster = cluster.name
      } else {
        chain.http = HTTPHandling("http")
        chain.http?.routeTable = table.name
      }
      listener.chains.append(chain)
    }
    snapshot.listeners = [try .public(21000, #"{"Cluster": "local_app"}"#), listener]
    snapshot.routeTables = [table]
    return snapshot
  }

  @Test(arguments: 0..<4 as Range<UInt64>)
  func eachResultEqualsThatOfAWholeTranslation(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    var abilities = EnvoyAbilities()
    var encoder = IncrementalEncoder()
    var variants = Dictionary(uniqueKeysWithValues: (0..<18).map { ($0, $0 + 3) })
    var setting = 0
    for _ in 0..<16 {
      let number = Int.random(in: 0..<20, using: &random)
      switch Int.random(in: 0..<10, using: &random) {
      case 0: setting += 1
      case 1: abilities.hasSecretDiscovery.toggle()
      case 2: variants[number] = nil
      case 3, 4: variants[number] = .random(in: 1...2, using: &random)
      case 5: variants = variants.mapValues { max($0, 3) }
      default: variants[number] = .random(in: 3..<30, using: &random)
      }
      let snapshot = try snapshot(variants, setting: setting)
      let whole = EnvoyConfiguration(snapshot, abilities: abilities)
      let incremental = EnvoyConfiguration(snapshot, without: [:], abilities: abilities, encoder: &encoder)
      #expect(whole.problems + whole.closed + incremental.problems + incremental.closed == [])
      #expect(incremental.resources.map(\.name) == whole.resources.map(\.name))
      #expect(zip(incremental.resources, whole.resources).filter(!=).map(\.0.name) == [])
      #expect(incremental.followedClusters == whole.followedClusters)
    }
  }

  @Test func onlyAPlainLargeSnapshotIsEncodedInParts() throws {
    let plain = try snapshot(Dictionary(uniqueKeysWithValues: (0..<16).map { ($0, 5) }), setting: 0)
    let changes: [(inout ProxySnapshot) -> Void] = [
      { $0.clusters.removeLast() },
      { $0.extensions = [ProxyExtension()] },
      { $0.clusters[3].envoyJSON = "{}" },
      { $0.listeners[0].envoyJSON = "{}" },
      { $0.clusters[3].tls?.versions.tlsMinVersion = "no version" },
    ]
    var encoder = IncrementalEncoder()
    for change in changes {
      #expect(encoder.resources(of: Translation(plain)) != nil)
      var snapshot = plain
      change(&snapshot)
      #expect(encoder.resources(of: Translation(snapshot)) == nil)
    }
  }
}
