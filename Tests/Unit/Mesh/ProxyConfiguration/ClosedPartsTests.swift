import Model
import ProconsulProxySpec
import Testing

@Suite struct ClosedPartsTests {
  /// A sidecar that speaks HTTP, exposes a path, and calls `api` over HTTP and `db` over TCP.
  private static let sidecar = """
    {"Kind": "connect-proxy", "Incomplete": true,
     "Clusters": [{"Name": "local_app"}, {"Name": "api.dc1", "Service": "api"}, {"Name": "db.dc1", "Service": "db"}],
     "RouteTables": [{"Name": "api", "Hosts": [{"Routes": [{"Clusters": [{"Name": "api.dc1"}]}]}]}],
     "Listeners": [
      {"Name": "public", "Direction": "inbound", "Chains": [{"HTTP": {"Protocol": "http"}}]},
      {"Name": "exposed_path_health", "Direction": "inbound", "Chains": [{"HTTP": {"Protocol": "http"}}]},
      {"Name": "api", "Direction": "outbound", "Chains": [{"HTTP": {"Protocol": "http", "RouteTable": "api"}}]},
      {"Name": "db", "Direction": "outbound", "Chains": [{"Cluster": "db.dc1"}]},
      {"Name": "both", "Direction": "outbound", "Chains": [{"Cluster": "db.dc1"}, {"Cluster": "api.dc1"}]}]}
    """

  @Test(
    arguments: [
      ("ext-authz", "{}", "", ["public"]),
      ("ext-authz", #"{"ListenerType": "outbound"}"#, "", ["api", "db", "both"]),
      ("ext-authz", #"{"ProxyType": "api-gateway"}"#, "", []),
      ("ext-authz", "{}", "api", []),
      ("lua", #"{"Listener": "outbound"}"#, "", ["api"]),
      ("wasm", #"{"ListenerType": "outbound", "Protocol": "tcp"}"#, "", ["db", "both"]),
      ("aws/lambda", "{}", "api", ["api"]),
      ("aws/lambda", "{}", "", []),
      (
        "property-override",
        #"{"Patches": [{"ResourceFilter": {"TrafficDirection": "outbound", "Services": [{"Name": "db"}]}}]}"#, "",
        ["db"]
      ),
      ("unknown", "{}", "", ["public", "api", "db", "both"]),
    ] as [(String, String, String, [String])])
  func anExtensionClosesWhatItWouldHaveChanged(name: String, arguments: String, upstream: String, closed: [String])
    throws
  {
    var snapshot = try ProxySnapshot(json: Self.sidecar.utf8)
    let before = snapshot.listeners.map(\.name)
    var item = ProxyExtension()
    item.settings = try EnvoyExtension(json: #"{"Name": "builtin/\#(name)", "Arguments": \#(arguments)}"#.utf8)
    item.upstream = upstream
    var closedParts = ClosedParts()
    closedParts.add(item, of: snapshot, reason: "no")
    snapshot.close(closedParts)
    #expect(snapshot.listeners.map(\.name) == before.filter { !closed.contains($0) })
    #expect(snapshot.routeTables.isEmpty == closed.contains("api"))
    #expect(snapshot.keepsFormerParts == closed.isEmpty)
  }

  @Test func aClosedClusterLeadsNowhereInAListenerThatStaysOpen() throws {
    var snapshot = try ProxySnapshot(json: Self.sidecar.utf8)
    var closedParts = ClosedParts()
    closedParts.clusters["db.dc1"] = "no"
    snapshot.close(closedParts)
    #expect(snapshot.clusters.map(\.discovery) == [.followed, .followed, .fixed])
    #expect(snapshot.closed == ["cluster db.dc1: no", "listener db::0: all of its destinations are closed"])
  }
}
