import Model
import ProconsulGRPC
import ProconsulXDS
import Testing

@testable import ProconsulControlPlane

@Suite struct ProxylessDeliveryTests {
  enum Step: Sendable {
    /// What the server has from now on: versions by name. `?` is pending, and other names are absent.
    case has([String: String])
    case asks([String], version: String = "", nonce: String = "")
    case rejects([String], nonce: String, reason: String, isReported: Bool)
    /// Resources as name and version, and errors as `-name`; nil for no response.
    case gets([String]?)
  }

  private static let scripts: [(String, EnvoyResourceType, [Step])] = [
    (
      "an ACK gets no response, and a change gets the complete list", .cluster,
      [
        .has(["a": "1", "b": "1", "c": "1"]), .asks(["a", "b", "a"]), .gets(["a1", "b1"]),
        .asks(["a", "b"], version: "1", nonce: "1"), .gets(nil), .has(["a": "2", "b": "1"]), .gets(["a2", "b1"]),
      ]
    ),
    (
      "endpoints are sent one by one", .endpoints,
      [
        .has(["a": "1", "b": "?"]), .asks(["a", "b"]), .gets(["a1"]), .has(["a": "1", "b": "1"]), .gets(["b1"]),
        .has(["a": "2", "b": "1"]), .gets(["a2"]),
      ]
    ),
    (
      "a pending listener is not deleted", .listener,
      [.has(["a": "1", "b": "?"]), .asks(["a", "b"]), .gets(nil), .has(["a": "1", "b": "1"]), .gets(["a1", "b1"])]
    ),
    (
      "a deletion is sent once", .listener,
      [.has(["a": "1"]), .asks(["a"]), .gets(["a1"]), .has([:]), .gets(["-a"]), .gets(nil)]
    ),
    (
      "an empty list is no wildcard", .listener,
      [.has(["a": "1"]), .asks([]), .gets(nil), .asks(["a"]), .gets(["a1"]), .asks([], nonce: "1"), .gets(nil)]
    ),
    (
      "a name that returns is sent again, whatever the nonce", .routes,
      [.has(["a": "1"]), .asks(["a"]), .gets(["a1"]), .asks([]), .asks(["a"]), .gets(["a1"])]
    ),
    (
      "the version of an earlier stream means nothing", .routes,
      [.has(["a": "1"]), .asks(["a"], version: "1"), .gets(["a1"])]
    ),
    (
      "a rejection is reported once, and the resource is not repeated", .routes,
      [
        .has(["a": "1"]), .rejects(["a"], nonce: "", reason: "before any response", isReported: false), .gets(["a1"]),
        .rejects(["a"], nonce: "1", reason: "x", isReported: true), .gets(nil), .asks(["a"], nonce: "1"),
        .has(["a": "2"]), .gets(["a2"]), .rejects(["a"], nonce: "2", reason: "x", isReported: false),
        .has(["a": "3"]), .gets(["a3"]), .asks(["a"], version: "3", nonce: "3"),
        .has(["a": "4"]), .gets(["a4"]), .rejects(["a"], nonce: "4", reason: "x", isReported: true),
      ]
    ),
    ("other types get nothing", .secret, [.has(["a": "1"]), .asks(["a"]), .gets(nil)]),
  ]

  @Test(arguments: scripts)
  func follows(_: String, type: EnvoyResourceType, steps: [Step]) throws {
    var delivery = ProxylessDelivery()
    var versions: [String: String] = [:]
    for (index, step) in steps.enumerated() {
      switch step {
      case .has(let new): versions = new
      case .asks(let names, let version, let nonce):
        let request = DiscoveryRequest(version: version, names: names, type: type.rawValue, nonce: nonce)
        #expect(try delivery.received(request) == nil, "step \(index)")
      case .rejects(let names, let nonce, let reason, let isReported):
        let error = DiscoveryError(code: 3, message: reason)
        let request = DiscoveryRequest(names: names, type: type.rawValue, nonce: nonce, error: error)
        #expect(try delivery.received(request)?.reason == (isReported ? reason : nil), "step \(index)")
      case .gets(let expected):
        let responses = delivery.responses { type, name in
          guard let version = versions[name] else { return .absent(GRPCStatus(.notFound)) }
          return version == "?" ? .pending : .present(EnvoyResource(type, name, [], version: version))
        }
        let found = responses.map { $0.resources.map { $0.name + $0.version } + $0.errors.keys.map { "-" + $0 } }
        #expect(found == (expected.map { [$0] } ?? []), "step \(index)")
      }
    }
  }

  @Test func boundsRequests() throws {
    var delivery = ProxylessDelivery()
    var request = DiscoveryRequest(names: (1...1000).map(String.init), type: EnvoyResourceType.cluster.rawValue)
    _ = try delivery.received(request)
    request.names.append("0")
    #expect(throws: GRPCStatus(.resourceExhausted, "the request names 1001 clusters; the limit is 1000")) {
      try delivery.received(request)
    }
    request.names = [String(repeating: "a", count: DiscoveryRequest.bytesMax)]
    #expect(throws: GRPCStatus.self) { try DiscoveryRequest(message: request.protobuf()) }
    #expect(throws: GRPCStatus.self) { try DiscoveryRequest(message: [0x1A, 0x05]) }
  }
}
