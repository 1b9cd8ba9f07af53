import Model
import NIOCore
import ProconsulGRPC
import ProconsulProxySpec
import ProconsulXDS
import Testing

@testable import ProconsulControlPlane

@Suite struct ProxyPlanTests {
  @Test func anOutdatedEnvoyIsRefused() {
    #expect(
      EnvoyVersion(1, 20, 7).refusal
        == GRPCStatus(.invalidArgument, MatchedPhrase.Recorded.outdatedEnvoy("1.20.7")))
    #expect(EnvoyVersion(1, 21, 0).refusal == nil)
  }

  @Test func whatEnvoyRefusesIsClosedInsteadOfReplaced() throws {
    var snapshot = ProxySnapshot()
    var (cluster, listener) = (ProxyCluster(), ProxyListener())
    cluster.name = "mine"
    cluster.source = EndpointSource()
    cluster.envoyJSON = #"{"name": "mine", "type": "LOGICAL_DNS"}"#
    (listener.name, listener.address, listener.port) = ("api", "127.0.0.1", 9191)
    listener.envoyJSON = #"{"name": "custom"}"#
    (snapshot.clusters, snapshot.listeners) = ([cluster], [listener])
    snapshot.isIncomplete = true

    var encoder = IncrementalEncoder()
    let written = ProxyPlan(snapshot, without: ["of another one": "no"], abilities: EnvoyAbilities(), encoder: &encoder)
    #expect(written.resources[.listener]?.keys.sorted() == ["custom"])
    #expect(written.problems == [] && written.closed == [] && written.isIncomplete)

    let refusedListener = try #require(written.resources[.listener]?["custom"]?.version)
    let refusedCluster = try #require(written.resources[.cluster]?["mine"]?.version)
    let plan = ProxyPlan(
      snapshot, without: [refusedListener: "no way", refusedCluster: "no name"], abilities: EnvoyAbilities(),
      encoder: &encoder)
    #expect(plan.resources[.listener] == nil && plan.endpoints.isEmpty && !plan.isIncomplete)
    #expect(plan.closed == ["cluster mine: no name", "listener api:127.0.0.1:9191: no way"])
  }

  @Test func builtInProxiesAreKnownWhileTheyReport() {
    var reports = ProxyReports()
    var status = ConnectedProxy()
    status.id = "web-proxy"
    status.service = "web"
    status.closed = ["listener"]
    let start = NIODeadline.uptimeNanoseconds(0)
    let changes = [reports.take(status, now: start), reports.take(status, now: start)]
    #expect(changes == [true, false])
    status.service = "other"
    status.closed = []
    _ = reports.take(status, now: start + .seconds(20))
    #expect(reports.proxies.count { !$0.closed.isEmpty } == 1)
    reports.expire(now: start + ProxyReports.lifetime)
    #expect(reports.proxies.map(\.service) == ["other"])
  }
}
