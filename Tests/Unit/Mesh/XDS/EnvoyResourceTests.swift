import Testing

@testable import ProconsulXDS

@Suite struct EnvoyResourceTests {
  @Test func whatIsReferredToComesFirst() {
    #expect(EnvoyResourceType.allCases == [.cluster, .endpoints, .listener, .routes, .secret, .filter])
  }
}
