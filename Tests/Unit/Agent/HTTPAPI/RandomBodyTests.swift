import Basics
import Logging
import Model
import NIOCore
import NIOEmbedded
import ProconsulRaft
import ProconsulSubjectTestSupport
import ProconsulTestSeed
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulKernel
@testable import ProconsulRoutes
@testable import ProconsulServer
@testable import ProconsulStore

/// Whatever a client sends to whichever route: it gets a response, and servers that apply what was committed agree, also when they
/// start again.
@Suite struct RandomBodyTests {
  /// Every route that writes, with a body that it takes.
  static let requests: [(target: String, body: String)] = [
    ("PUT /v1/kv/a", "1"),
    ("PUT /v1/kv/a/b?flags=7", "[]"),
    (
      "PUT /v1/catalog/register",
      """
      {"Node":"n1","ID":"40e4a748-2192-161a-0510-9bf59fe950b5","Address":"192.0.2.1","NodeMeta":{"a":"b"},
       "TaggedAddresses":{"lan":"192.0.2.1"},"Service":{"ID":"web1","Service":"web","Tags":["a"],"Port":80,
       "Meta":{"v":"1"},"Weights":{"Passing":1,"Warning":1},"Proxy":{"Config":{"a":1,"b":[{"c":null}]}}},
       "Checks":[{"Name":"c","CheckID":"c","Status":"passing","ServiceID":"web1","Definition":{"Interval":"10s"}}]}
      """
    ),
    (
      "PUT /v1/catalog/register",
      """
      {"Node":"n2","Address":"192.0.2.2","Service":{"Kind":"connect-proxy","Service":"web-proxy","Port":81,
       "Proxy":{"DestinationServiceName":"web","Config":{"protocol":"http"},"Upstreams":[{"DestinationName":"db",
       "LocalBindPort":9191,"Config":{"limits":{"max":3}}}],"Expose":{"Paths":[{"Path":"/h","ListenerPort":1}]}}}}
      """
    ),
    ("PUT /v1/catalog/deregister", #"{"Node":"n1","ServiceID":"web1"}"#),
    (
      "PUT /v1/session/create",
      #"{"Node":"n1","Name":"s","LockDelay":"1s","TTL":"30s","Behavior":"delete","NodeChecks":[],"ServiceChecks":[]}"#
    ),
    (
      "PUT /v1/txn",
      """
      [{"KV":{"Verb":"set","Key":"t","Value":"eA==","Flags":1}},
       {"Node":{"Verb":"set","Node":{"Node":"n3","Address":"192.0.2.3","Meta":{"a":"b"}}}},
       {"Service":{"Verb":"set","Node":"n3","Service":{"ID":"db","Service":"db","Port":1,"Proxy":{"Config":{"x":[]}}}}},
       {"Check":{"Verb":"set","Check":{"Node":"n3","CheckID":"c3","Name":"c3","Status":"warning"}}}]
      """
    ),
    ("PUT /v1/config", #"{"Kind":"service-defaults","Name":"web","Protocol":"http","Meta":{"a":"b"}}"#),
    ("PUT /v1/config", #"{"Kind":"proxy-defaults","Name":"global","Config":{"a":{"b":[1]}},"Meta":{"a":"b"}}"#),
    (
      "PUT /v1/config",
      #"{"Kind":"service-resolver","Name":"web","Subsets":{"v1":{"Filter":"Service.Meta.v == 1"}},"ConnectTimeout":"5s"}"#
    ),
    (
      "PUT /v1/config",
      """
      {"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"/a","Header":[{"Name":"x",
       "Exact":"1"}]}},"Destination":{"Service":"web","RequestTimeout":"1s","NumRetries":3}}]}
      """
    ),
    (
      "PUT /v1/config",
      #"{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":50,"Service":"web"},{"Weight":50,"Service":"db"}]}"#
    ),
    (
      "PUT /v1/config",
      #"{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"db","Action":"allow","Precedence":9}]}"#
    ),
    (
      "PUT /v1/config",
      #"{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Protocol":"tcp","Services":[{"Name":"db"}]}]}"#
    ),
    ("PUT /v1/config", #"{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}"#),
    ("PUT /v1/internal/service-virtual-ip", #"{"Service":"web","ManualVIPs":["192.0.2.5"]}"#),
    ("PUT /v1/config", #"{"Kind":"mesh","TransparentProxy":{"MeshDestinationsOnly":true}}"#),
    (
      "POST /v1/query",
      """
      {"Name":"q","Service":{"Service":"web","Tags":["a"],"NodeMeta":{"a":"b"},"Failover":{"NearestN":1,
       "Datacenters":["dc2"]}},"DNS":{"TTL":"10s"},"Template":{"Type":"name_prefix_match","Regexp":"^q(.*)$"}}
      """
    ),
    (
      "POST /v1/connect/intentions",
      #"{"SourceName":"web","DestinationName":"db","Action":"deny","Meta":{"a":"b"},"SourceType":"consul"}"#
    ),
    ("PUT /v1/connect/intentions/exact?source=web&destination=api", #"{"Action":"allow","Description":"d"}"#),
    ("PUT /v1/acl/policy", #"{"Name":"p","Rules":"key_prefix \"\" { policy = \"read\" }","Datacenters":["dc1"]}"#),
    (
      "PUT /v1/acl/role",
      #"{"Name":"r","Policies":[],"ServiceIdentities":[{"ServiceName":"web","Datacenters":["dc1"]}]}"#
    ),
    (
      "PUT /v1/acl/token",
      #"{"Description":"t","ServiceIdentities":[{"ServiceName":"web"}],"Local":true,"ExpirationTTL":"1h"}"#
    ),
    (
      "PUT /v1/acl/auth-method",
      #"{"Name":"m","Type":"jwt","MaxTokenTTL":"5m","Config":{"BoundIssuer":"i","JWTValidationPubKeys":[]}}"#
    ),
    ("PUT /v1/acl/binding-rule", #"{"AuthMethod":"m","BindType":"service","BindName":"web","Selector":""}"#),
    ("PUT /v1/acl/bootstrap", #"{"BootstrapSecret":"2b778dd9-f5f1-6f29-b4b4-9a5fa948757a"}"#),
    ("POST /v1/acl/login", #"{"AuthMethod":"m","BearerToken":"x","Meta":{"a":"b"}}"#),
    ("POST /v1/internal/acl/authorize", #"[{"Resource":"key","Access":"read","Segment":"a"}]"#),
    ("PUT /v1/coordinate/update", #"{"Node":"n1","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Height":0.1}}"#),
    ("PUT /v1/connect/ca/configuration", #"{"Provider":"consul","Config":{"LeafCertTTL":"72h","a":{"b":[1]}}}"#),
    (
      "PUT /v1/operator/autopilot/configuration",
      #"{"CleanupDeadServers":true,"LastContactThreshold":"200ms","MaxTrailingLogs":250,"MinQuorum":0}"#
    ),
    ("PUT /v1/operator/keyring", #"{"Key":"pUqJrVyVRj5jsiYEkM/tFQ=="}"#),
    (
      "PUT /v1/agent/service/register",
      """
      {"Name":"own","ID":"own","Tags":["a"],"Port":80,"Meta":{"a":"b"},"Check":{"TTL":"10m"},"Weights":{"Passing":1},
       "TaggedAddresses":{"lan":{"Address":"192.0.2.9","Port":1}},"Connect":{"SidecarService":{"Port":7,
       "Proxy":{"Config":{"a":[]}}}}}
      """
    ),
    ("PUT /v1/agent/check/register", #"{"Name":"ttl","TTL":"10m","Notes":"n","Status":"passing"}"#),
    ("PUT /v1/agent/check/update/ttl", #"{"Status":"warning","Output":"o"}"#),
    ("PUT /v1/agent/token/default", #"{"Token":"x"}"#),
    ("PUT /v1/event/fire/deploy", #"{"a":1}"#),
    ("POST /v1/discovery-chain/web", #"{"OverrideProtocol":"http","OverrideConnectTimeout":"5s"}"#),
  ]

  private static let reads = [
    "/v1/kv/?recurse", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/node/n1",
    "/v1/health/state/any", "/v1/health/service/web", "/v1/health/connect/web", "/v1/session/list", "/v1/query",
    "/v1/config/service-defaults", "/v1/config/proxy-defaults", "/v1/config/service-resolver",
    "/v1/config/service-router",
    "/v1/config/service-splitter", "/v1/config/service-intentions", "/v1/config/ingress-gateway",
    "/v1/config/terminating-gateway", "/v1/config/mesh", "/v1/connect/intentions", "/v1/acl/policies", "/v1/acl/roles",
    "/v1/acl/tokens", "/v1/acl/auth-methods", "/v1/acl/binding-rules", "/v1/coordinate/nodes",
    "/v1/discovery-chain/web",
    "/v1/internal/ui/nodes", "/v1/internal/ui/services", "/v1/agent/services", "/v1/agent/checks",
  ]

  @Test(arguments: 1...4) func serversAgreeAndStartAgainWhateverIsSent(round: Int) throws {
    // The first seed leads to a long response.
    let seed = round == 1 ? 9_074_278_594_511_155_432 : TestSeed.value &+ UInt64(round)
    print("round \(round), seed \(seed)")
    var bodies = RandomBodies(seed: seed)
    let client = try Client { $0.aclEnabled = true }
    for request in Self.requests { try client.call(request.target, body: request.body) }
    for _ in 0..<500 {
      let request = bodies.pick(Self.requests)
      let body = bodies.change(request.body)
      let answer = try client.call(request.target, body: body)
      #expect((200..<600).contains(answer.status), "seed \(seed): \(request.target) \(body.prefix(300))")
    }
    for path in Self.reads {
      try client.begin("GET \(path)")
      // Long responses take several turns.
      client.loop.advanceTime(by: .milliseconds(100))
      let answer = try #require(try client.response(), "seed \(seed): \(path)")
      if answer.status != 200 { continue }
      #expect(throws: Never.self, "seed \(seed): \(path)") { try Dynamic(json: Array(answer.body.utf8)) }
    }
    try Self.check(client.backend, seed: seed)
  }

  /// Other servers apply the log, in batches of any size, or start from a snapshot.
  private static func check(_ backend: MemoryBackend, seed: UInt64) throws {
    let log = backend.log.map { LogEntry(index: $0.index, term: 1, kind: .command, data: $0.command) }
    #expect(log.count > 50)
    let expected = try bytes(backend.store)
    var random = SeededRandom(seed: seed)
    for _ in 1...2 {
      let store = StateStore()
      let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
      let applier = CommandApplier(store: store, logger: quiet, stop: { fatalError($0) }, applied: { _ in })
      var rest = log[...]
      var results: [any Sendable] = []
      while !rest.isEmpty {
        let batch = rest.prefix(Int.random(in: 1...20, using: &random))
        applier.apply(batch, results: &results)
        rest = rest.dropFirst(batch.count)
      }
      #expect(try bytes(store) == expected, "seed \(seed): two servers differ")
    }
    let restored = StateStore()
    var rest = expected[...]
    try restored.restore { buffer in
      let piece = rest.prefix(buffer.count)
      buffer.copyBytes(from: piece)
      rest = rest.dropFirst(piece.count)
      return piece.count
    }
    #expect(try bytes(restored) == expected, "seed \(seed): a snapshot is not what it was taken of")
  }

  private static func bytes(_ store: StateStore) throws -> [UInt8] {
    var bytes: [UInt8] = []
    try store.current.write { bytes += Array($0) }
    return bytes
  }
}

/// Changes bodies at random: other types, other sizes, what codecs disagree about.
struct RandomBodies {
  private var random: SeededRandom

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  mutating func pick<Element>(_ elements: [Element]) -> Element {
    elements[Int.random(in: 0..<elements.count, using: &random)]
  }

  /// Texts of JSON that a body has in place of a value.
  private mutating func odd() -> String {
    let levels = pick([1, 5, 20, 50, 58, 60, 64, 92, 96, 125, 300, 512, 2000])
    switch Int.random(in: 0..<8, using: &random) {
    case 0: return String(repeating: "[", count: levels) + String(repeating: "]", count: levels)
    case 1: return String(repeating: #"{"a":"#, count: levels) + "1" + String(repeating: "}", count: levels)
    case 2: return "[" + String(repeating: "null,", count: levels) + "{}]"
    case 3: return "{" + (0..<levels).map { "\"k\($0)\":\"\($0)\"" }.joined(separator: ",") + "}"
    default: return pick(Self.odds)
    }
  }

  private static let odds = [
    "null", "true", "-1", "0", "-0.0", "1e999", "1e308", "5e-324", "0.5", "65536", "2147483648", "-9223372036854775808",
    "9223372036854775807", "9223372036854775808", "18446744073709551615", "18446744073709551616", "\"\"", "[]", "{}",
    "[null]", "[[]]", #"{"":null}"#, #"{"a":1,"a":2,"A":3}"#, #""\u0000""#, #""\ud800""#, #""\udc00\ud800x""#,
    #""\ud83d\ude00""#, #""e\u0301""#, #""\u00e9""#, "\"9999-12-31T23:59:59-23:00\"", "\"0000-01-01T00:00:00Z\"",
    "\"-1s\"", "\"9223372036854775807ns\"", "\"2562047h48m\"", "\"1e9h\"", "\"n1\"", "\"web\"", "\"a/b//c\"", "\"${x\"",
    "\"(((\"", "\"=\"", "\"" + String(repeating: "x", count: 70_000) + "\"",
  ]

  /// Puts something odd in place of some values, or takes the text apart.
  mutating func change(_ body: String) -> String {
    guard let value = try? Dynamic(json: Array(body.utf8)), Int.random(in: 0..<20, using: &random) > 0 else {
      return Bool.random(using: &random) ? odd() : String(body.prefix(Int.random(in: 0...body.count, using: &random)))
    }
    var text = ""
    write(value, chance: pick([0.03, 0.1, 0.3]), to: &text)
    return text
  }

  private mutating func write(_ value: Dynamic, chance: Double, to text: inout String) {
    if Double.random(in: 0..<1, using: &random) < chance {
      text += odd()
      return
    }
    switch value {
    case .array(let elements):
      text += "["
      for (place, element) in elements.enumerated() {
        if place > 0 { text += "," }
        write(element, chance: chance, to: &text)
      }
      text += "]"
    case .object(let members):
      text += "{"
      for (place, member) in members.enumerated() {
        if place > 0 { text += "," }
        text += Dynamic.string(member.key).json + ":"
        write(member.value, chance: chance, to: &text)
      }
      text += "}"
    default: text += value.json
    }
  }
}
