import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct EndpointUpdateTests {
  @Test func `New endpoints take effect without a new configuration`() throws {
    let proxy = try TestProxy(.http1)
    var cluster = proxy.snapshot.cluster
    cluster.endpoints = [ProxyEndpoint("192.0.2.1", 7)]
    var configuration = proxy.worker.configuration
    proxy.worker.updateEndpoints(of: configuration.setEndpoints(of: [cluster]))
    try proxy.request()
    #expect(proxy.dialedPorts == [7])
    #expect(configuration.snapshot.clusters == [cluster] && configuration.clusters == [cluster])
  }

  @Test func `A closed cluster takes no endpoints`() throws {
    let proxy = try TestProxy(.http1) { $0.cluster.envoyJSON = "{}" }
    var configuration = proxy.worker.configuration
    #expect(configuration.setEndpoints(of: [proxy.snapshot.cluster]).isEmpty)
    #expect(configuration.clusters.map(\.endpoints) == [[]])
  }
}
