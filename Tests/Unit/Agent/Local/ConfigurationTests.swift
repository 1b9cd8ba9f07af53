import Model
import NIOCore
import ProconsulBackendTestSupport
import ProconsulChecks
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulLocalAgent

/// What config entries add to the agent's proxies and gateways.
@Suite(.exclusive) struct ConfigurationTests {
  private static let proxy = #"""
    {"Kind": "connect-proxy", "Name": "p", "Port": 21000,
     "Proxy": {"DestinationServiceName": "web", "Config": {"own": 1, "both": 1}}}
    """#

  private static func configuration(_ protocol: String) -> ServiceConfiguration {
    var configuration = ServiceConfiguration()
    configuration.proxyConfig["protocol"] = .string(`protocol`)
    configuration.proxyConfig["both"] = 2
    return configuration
  }

  private static func merged(_ protocol: String) -> DynamicMap {
    DynamicMap(DynamicObject([("protocol", .string(`protocol`)), ("both", 1), ("own", 1)]))
  }

  private static func config(_ service: NodeService?) -> DynamicMap? { service?.proxy.value.config }

  @Test("the catalog gets a proxy merged from the start, and again when entries change")
  func merging() async throws {
    let servers = ScriptedServers()
    servers.set(Self.configuration("http"))
    let test = TestAgent(backend: servers)
    test.agent.start()
    await test.catalog.until { view, _ in view.node != nil }
    await TestAgent.settled()
    try await test.register(Self.proxy)
    #expect(Self.config(test.agent.service("p")) == Self.merged("http"))
    let hash = try #require(test.agent.hashedService("p")?.contentHash)
    let agent = test.agent
    async let changed = withCheckedContinuation { continuation in
      agent.service("p", hash: hash, wait: .minutes(5), on: TestAgent.loop) { continuation.resume(returning: $0) }
    }
    servers.set(Self.configuration("grpc"))
    #expect(Self.config(await changed?.service) == Self.merged("grpc"))
    await test.catalog.until { view, _ in
      view.services.contains { Self.config($0) == Self.merged("grpc") }
    }
    let written = test.catalog.writes.compactMap { write -> DynamicMap? in
      guard case .register(let request) = write else { return nil }
      return Self.config(request.service)
    }
    #expect(written == [Self.merged("http"), Self.merged("grpc")])
    try await test.deregister("p")
    await TestAgent.settled()
    #expect(servers.waiting == 0)
    agent.stop()
  }

  @Test("without servers, an agent starts with what config entries said last")
  func restart() async throws {
    let folder = try TemporaryDirectory()
    let servers = ScriptedServers()
    servers.set(Self.configuration("http"))
    let first = TestAgent(directory: folder.path, backend: servers)
    try await first.register(Self.proxy)
    let store = try #require(first.agent.disk).store
    #expect(try Self.config(store.loadServices().first?.service)?["protocol"] == nil)
    first.agent.stop()

    let second = TestAgent(directory: folder.path)
    try second.agent.load(services: [], checks: [])
    #expect(Self.config(second.agent.service("p")) == Self.merged("http"))
    try second.agent.load(services: [], checks: [])
    #expect(Self.config(second.agent.service("p")) == Self.merged("http"))
    try await second.deregister("p")
    #expect(try store.loadConfigurations().isEmpty)
    second.agent.stop()
  }

  @Test("registrations stay as they were written if the agent is told so")
  func disabled() async throws {
    let servers = ScriptedServers()
    servers.set(Self.configuration("http"))
    let test = TestAgent(backend: servers) { $0.mergesConfiguration = false }
    try await test.register(Self.proxy)
    await TestAgent.settled()
    #expect(Self.config(test.agent.service("p"))?["protocol"] == nil)
    #expect(servers.waiting == 0)
    test.agent.stop()
  }

  @Test("a registration does not wait for servers that stay silent")
  func silence() async throws {
    let servers = ScriptedServers()
    servers.become(.frozen)
    let test = TestAgent(backend: servers) { $0.syncTimeout = .milliseconds(1) }
    try await test.register(Self.proxy)
    #expect(Self.config(test.agent.service("p"))?["own"] == 1)
    test.agent.stop()
  }

  /// What the control plane was told, in order.
  private final class Sightings: Sendable {
    private let seen = Mutex([ObservedRegistration?]())

    var all: [ObservedRegistration?] { seen.withLock { $0 } }
    func add(_ registration: ObservedRegistration?) { seen.withLock { $0.append(registration) } }
  }

  @Test("the control plane learns of a proxy, of the checks that it exposes, and of its end")
  func observation() async throws {
    let test = TestAgent(probesAtOnce: false)
    let seen = Sightings()
    let observation = test.agent.observe(service: "web-sidecar-proxy") { seen.add($0) }
    #expect(seen.all == [nil])
    let web = #"""
      {"Name": "web", "Port": 8080, "Token": "t",
       "Checks": [{"CheckID": "h", "HTTP": "http://127.0.0.1:8081/health?full", "Interval": "1h"}],
       "Connect": {"SidecarService": {"Check": {"TTL": "1h"}, "Proxy": {"Expose": {"Checks": true}}}}}
      """#
    try await test.register(web)
    let last = try #require(seen.all.last ?? nil)
    #expect(last.token == "t")
    var path = ExposePath()
    (path.path, path.protocol, path.parsedFromCheck) = ("/health", "http", true)
    (path.listenerPort, path.localPathPort) = (21500, 8081)
    #expect(last.service.proxy.value.expose.paths == [path])
    #expect(test.agent.service("web-sidecar-proxy")?.proxy.value.expose.paths.isEmpty == true)
    try await test.deregister("web")
    #expect((seen.all.last ?? nil) == nil)
    observation.cancel()
    let count = seen.all.count
    try await test.register(web)
    #expect(seen.all.count == count)
    test.agent.stop()
  }
}
