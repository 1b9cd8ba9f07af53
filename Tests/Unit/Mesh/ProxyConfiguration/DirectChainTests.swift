import Model
import ProconsulBaseSubjects
import ProconsulProxyConfiguration
import ProconsulProxySpec
import Testing

@Suite struct DirectChainTests {
  @Test func leadsToInstancesRatherThanSidecars() throws {
    let dc = TestDatacenter()
    dc.register("api", node: "one", port: 8080)
    dc.registerSidecar(of: "api", node: "one")
    try dc.write(
      """
      {"Kind": "service-resolver", "Name": "api", "Failover": {"*": {"Targets": [{"Peer": "west"}, {"Datacenter": "dc2"}]}}}
      """)
    var inputs = StateInputs([dc])
    let answer = inputs.answer(DiscoveryChainGet("api"), of: .default)
    let chain = DirectChain(try #require(answer).get(), prefix: "api/")
    #expect(chain.routes.flatMap(\.clusters).map(\.name) == ["api/api.default.dc1.internal.td.consul"])
    let sources = chain.clusters.compactMap(\.source)
    #expect(sources.map { $0.peer + $0.datacenter } == ["", "west", "dc2"])
    #expect(try dc.endpoints(sources.first)?.map(\.port) == [8080])
  }
}
