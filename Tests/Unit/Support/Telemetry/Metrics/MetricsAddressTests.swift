import Testing

@testable import ProconsulTelemetry

@Suite struct MetricsAddressTests {
  @Test(
    arguments: [
      ("10.0.0.1:9125", .datagram, "10.0.0.1:9125"),
      ("datadog.svc.cluster.local", .datagram, "datadog.svc.cluster.local:8125"),
      (":9125", .datagram, "127.0.0.1:9125"), ("[::1]:9125", .datagram, "[::1]:9125"),
      ("fd00::1", .datagram, "[fd00::1]:8125"),
      ("udp://statsd", .datagram, "statsd:8125"), ("TCP://statsd:1", .stream, "statsd:1"),
      ("unix:///run/dsd.socket", .datagram, "unix:///run/dsd.socket"),
      ("/run/dsd.socket", .datagram, "unix:///run/dsd.socket"),
      ("unixgram:///run/a:b", .datagram, "unix:///run/a:b"),
    ] as [(String, MetricsAddress.Transport, String)])
  func everyFormLeadsToItsServer(text: String, transport: MetricsAddress.Transport, place: String) throws {
    let address = try MetricsAddress(text, usual: .datagram)
    #expect(address.transport == transport)
    #expect(address.description == place)
  }

  @Test func addressesWithoutATransportHaveThatOfTheirServer() throws {
    #expect(try MetricsAddress("statsite", usual: .stream).transport == .stream)
    #expect(try MetricsAddress("unix:///run/statsite", usual: .stream).transport == .stream)
    #expect(try MetricsAddress("udp://statsite", usual: .stream).transport == .datagram)
  }

  @Test(arguments: [
    "http://statsd:8125", "udp://", "unix://", "statsd:", "statsd:0", "statsd:65536", "statsd:port", "[::1]x", "a b:1",
    "udp://statsd/path", "unix:///" + String(repeating: "a", count: 107),
  ])
  func anythingElseIsRefused(text: String) {
    #expect(throws: MetricsAddress.Problem.self) { try MetricsAddress(text, usual: .datagram) }
  }
}
