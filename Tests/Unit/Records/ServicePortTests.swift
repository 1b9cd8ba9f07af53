import Testing

@testable import Model

@Suite struct ServicePortTests {
  private static let http = #"{"Name": "http", "Port": 80, "Default": true}"#

  private func service(_ members: String) throws -> NodeService {
    try NodeService(json: Array(#"{"ID": "web", "Service": "web", \#(members)}"#.utf8))
  }

  private static func sidecar(_ proxy: String) -> String {
    #""Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web", \#(proxy)}"#
  }

  private static func upstreams(_ members: String...) -> String {
    let list = members.enumerated().map { #"{"DestinationName": "api", "LocalBindPort": \#($0 + 1), \#($1)}"# }
    return sidecar(#""Upstreams": [\#(list.joined(separator: ","))]"#)
  }

  @Test(
    arguments: [
      (#""Ports": [\#(http), {"Name": "the same", "Port": 80}]"#, nil),
      (#""Ports": [\#(http)], "Connect": {"Native": true}"#, nil),
      (#""Ports": [\#(http)], "Port": 80"#, "both Port and Ports"),
      (#""Ports": [\#(http)], "SocketPath": "/s""#, "both SocketPath and Ports"),
      (#""Ports": [\#(http), {"Name": " ", "Port": 81}]"#, "has no Name"),
      (#""Ports": [\#(http), {"Name": "http", "Port": 81}]"#, "twice"),
      (#""Ports": [\#(http), {"Name": "b"}]"#, "use 1 to 65535"),
      (#""Ports": [\#(http), {"Name": "b", "Port": 65536}]"#, "use 1 to 65535"),
      (#""Ports": [{"Name": "b", "Port": 81}]"#, "0 default ports"),
      (#""Ports": [\#(http), {"Name": "b", "Port": 81, "Default": true}]"#, "2 default ports"),
      (#""Ports": [\#(http)], "Kind": "ingress-gateway""#, "listens on one port"),
      (sidecar(#""LocalServicePorts": [\#(http)], "LocalServicePort": 80"#), nil),
      (sidecar(#""LocalServicePorts": [\#(http)], "LocalServicePort": 81"#), "is not the default port"),
      (sidecar(#""LocalServicePorts": [\#(http), {"Name": "a.b", "Port": 81}]"#), "cannot use the port name"),
      (sidecar(#""LocalServicePorts": [\#(http), {"Name": "HTTP", "Port": 81}]"#), "differ only in case"),
      (upstreams(#""DestinationPort": "a""#, #""DestinationPort": "b""#, #""Datacenter": """#), nil),
      (upstreams(#""DestinationPort": "a""#, #""DestinationPort": "A""#), "listed twice"),
      (upstreams(#""DestinationPort": "a", "DestinationType": "prepared_query""#), "prepared query"),
      (upstreams(#""DestinationPort": "a", "DestinationPeer": "p""#), "of a peer"),
      (upstreams(#""DestinationPort": "*""#), "is not a port name"),
    ] as [(String, String?)])
  func rules(members: String, problem: String?) throws {
    let problems = try service(members).problems
    #expect(problems.count == (problem == nil ? 0 : 1), "\(problems)")
    if let problem { #expect(problems.first?.contains(problem) == true, "\(problems)") }
  }

  @Test func callersThatNameNoPortGetTheDefaultOne() throws {
    let web = try service(#""Ports": [{"Name": "Metrics", "Port": 9102}, \#(Self.http)]"#)
    #expect(web.port == 0 && web.defaultPort == 80)
    #expect(web.port(named: "metrics") == 9102 && web.port(named: "admin") == nil)
    #expect(try service(#""Port": 81"#).defaultPort == 81)
  }

  @Test func theFieldsAreWrittenOnlyWhenTheyAreSet() throws {
    let plain = try service(Self.upstreams(#""Datacenter": "dc2""#))
    for text in [plain.json, String(decoding: plain.messagePack, as: UTF8.self)] {
      #expect(!text.contains("Ports") && !text.contains("DestinationPort"))
    }
    for members in [
      #""Ports": [\#(Self.http)]"#, Self.sidecar(#""LocalServicePorts": [\#(Self.http)]"#),
      Self.upstreams(#""DestinationPort": "a""#),
    ] {
      let named = try service(members)
      #expect(try NodeService(messagePack: named.messagePack) == named)
      #expect(try NodeService(protobuf: named.protobuf()) == named)
    }
  }
}
