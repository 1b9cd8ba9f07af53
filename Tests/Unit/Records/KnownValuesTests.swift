import Model
import Testing

@Suite struct KnownValuesTests {
  @Test func proxyKindsAreTheServiceKindsOfProxies() {
    #expect(ProxyKind.allCases.map(\.rawValue) == ServiceKind.proxies)
    #expect(NodeService().proxyKind == nil)
  }

  @Test func anEmptyStringIsTheDefault() {
    #expect(LoadBalancer().knownPolicy == .roundRobin)
    #expect(Upstream().knownType == .service)
    #expect(AccessLogsConfig().knownType == .stdout)
    #expect(Intention().knownAction == nil)
  }

  @Test func anUnknownValueSurvivesARoundTrip() throws {
    var balancer = LoadBalancer()
    balancer.policy = "peak_ewma"
    let decoded = try balancer.messagePack.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try LoadBalancer(from: &reader)
    }
    #expect(decoded.policy == "peak_ewma")
    #expect(decoded.knownPolicy == nil)
  }
}
