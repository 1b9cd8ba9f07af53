import Model
import ProconsulMeshRules
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

/// What the tests on a real Kubernetes cannot arrange: a leader that runs Consul, and entries that somebody else has written.
@Suite struct GatewayAPITests {
  let datacenter = TestDatacenter()

  private static func meta(_ details: String) -> String { #""Meta": {"k8s-gateway-api-0": \#(details.goQuoted)}"# }

  init() throws {
    try datacenter.write(
      #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#,
      #"""
      {"Kind": "api-gateway", "Name": "front", "Listeners": [{"Name": "port-80", "Port": 80, "Protocol": "http"}],
       \#(Self.meta(#"{"Listeners": [{"Port": 80, "Hostname": "*"}]}"#))}
      """#,
      #"{"Kind": "http-route", "Name": "by-hand", "Parents": [{"Name": "front"}], "Rules": [{"Services": [{"Name": "web"}]}]}"#
    )
    datacenter.bindRoutes()
  }

  @Test(arguments: [
    (#"{"Backends": [{}]}"#, clusterName("admin")),
    (#"{"Backends": [{"PodNamespace": "red"}]}"#, "red/~" + clusterName("admin")),
    // The gateway's own entry does not allow it.
    (#"{"Backends": [{"Kind": "plain"}]}"#, "invalid-backend"),
    (#"{"Backends": [{}], "NeedsLogin": true}"#, "invalid-backend"), (#"{"Backends": []}"#, "invalid-backend"),
  ])
  func aRouteThatTheLeaderHasNotBoundKeepsItsRequests(rule: String, cluster: String) throws {
    try datacenter.write(
      #"""
      {"Kind": "http-route", "Name": "admin", "Parents": [{"Name": "front", "SectionName": "port-80"}],
       "Rules": [{"Matches": [{"Path": {"Value": "/admin/"}}], "Services": [{"Name": "admin"}]}],
       \#(Self.meta(#"{"Listeners": ["*"], "Rules": [\#(rule)]}"#))}
      """#)
    let snapshot = try datacenter.gateway(ServiceKind.apiGateway, "front")
    #expect(snapshot.routeTables.flatMap(\.clusters) == [cluster, clusterName("web")])
    #expect(snapshot.closed.isEmpty)
  }
}
