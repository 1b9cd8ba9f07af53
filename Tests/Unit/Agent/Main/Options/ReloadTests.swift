import ConsulClient
import Foundation
import Model
import ProconsulAgentConfiguration
import ProconsulLastGood
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulAgent
@testable import ProconsulAuthorization
@testable import ProconsulBaseSubjects
@testable import ProconsulControlPlane
@testable import ProconsulDNS
@testable import ProconsulHTTPAPI
@testable import ProconsulKernel
@testable import ProconsulLocalAgent
@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulRoutes
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulSubjects
@testable import ProconsulTelemetry
@testable import TransportSecurity

/// Changes every reloadable option in running agents.
@Suite(.exclusive) struct ReloadTests {
  @Test func everyReloadableOptionHasAnEffect() async throws {
    let samples = try OptionSamples()
    defer { samples.remove() }
    // Some options matter on clients only, others in a secondary datacenter.
    let agents = [
      try await RunningAgent(samples.base),
      try await RunningAgent(samples.base, "server = false limits { rpc_rate = 100 } tenancy { enabled = true }"),
      try await RunningAgent(samples.base, "datacenter = \"dc2\" primary_datacenter = \"dc1\""),
    ]
    for setting in SettingTable.all {
      guard let part = setting.reload else { continue }
      if ReloadableOptions.refused.contains(setting.path) { continue }
      let value = try #require(samples.value(of: setting), "\(setting.path) has no sample")
      let before = agents.map { $0.inForce(part) }
      for agent in agents {
        do {
          try await agent.reload(setting.path, value)
        } catch {
          Issue.record("\(setting.path): \(error)")
        }
      }
      // Consensus takes its rules on its own thread.
      try await eventually("\(setting.path) has an effect on \(part)") { agents.map { $0.inForce(part) } != before }
      for agent in agents { try await agent.reload(nil, nil) }
      try await eventually("\(setting.path) is taken back") { agents.map { $0.inForce(part) } == before }
    }
    for agent in agents { await agent.agent.stop() }
  }

  @Test(
    .timeLimit(.minutes(1)),
    arguments: [
      "service { name = \"x\" check { ttl = \"10s\" http = \"http://x\" interval = \"1s\" } }",
      "check { name = \"x\" ttl = \"10s\" service_id = \"nobody\" }", "recursors = [\"no host\"]",
      "tls { https { ca_file = \"/absent\" } }", "watches = [{ type = \"key\", args = [\"true\"] }]",
      "dns_config { node_ttl = \"soon\" }", "log_level = \"loud\"", "nonsense = 1",
    ])
  func failedReloadChangesNothing(wrong: String) async throws {
    let running = try await RunningAgent("service { name = \"old\" }")
    let before = ReloadPart.allCases.map { running.inForce($0) }
    var flags = running.flags
    flags.fragments += [
      """
      http_config { block_endpoints = ["/v1/kv"] response_headers { a = "b" } } discard_check_output = true
      acl { tokens { default = "new" } } dns_config { only_passing = true } limits { rpc_client_timeout = "7s" }
      node_meta { a = "b" } service { name = "new" }
      """, wrong,
    ]
    running.agent.loader.withLock { [flags] in $0 = ConfigurationLoader(flags: flags) }
    await #expect(throws: (any Error).self) { try await running.agent.reloadConfiguration() }
    for (part, old) in zip(ReloadPart.allCases, before) { #expect(running.inForce(part) == old, "\(part)") }
    await running.agent.stop()
  }

  @Test(.timeLimit(.minutes(1))) func runningWatchUsesTheNewDefaultToken() async throws {
    let file = FileManager.default.temporaryDirectory.path + "/watch-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: file) }
    let address = Loopback.address()
    let running = try await RunningAgent(
      at: address, "acl { enabled = true default_policy = \"deny\" tokens { initial_management = \"root\" } }")
    let client = try AgentFolder.client(address, token: "root")
    func ask(_ method: String, _ path: String, _ body: String = "") async throws {
      // Until there is a leader, which makes the token.
      try await eventually { try await client.send(APIRequest(method, path, body: Array(body.utf8))).status == 200 }
    }
    func handlerIsCalled(withValue value: String) async throws {
      try await ask("PUT", "/v1/kv/k", value)
      let text = "\"" + Data(value.utf8).base64EncodedString() + "\""
      try await eventually { (try? String(contentsOfFile: file, encoding: .utf8))?.contains(text) == true }
    }
    func useToken(_ secret: String) async throws {
      var flags = running.flags
      flags.fragments.append(
        """
        acl { tokens { default = "\(secret)" } }
        watches = [{ type = "key", key = "k", args = ["/bin/sh", "-c", "cat >> \(file)"] }]
        """)
      running.agent.loader.withLock { [flags] in $0 = ConfigurationLoader(flags: flags) }
      try await running.agent.reloadConfiguration()
    }
    let tokens = (1...2).map { _ in (accessor: UUID().uuidString.lowercased(), secret: UUID().uuidString.lowercased()) }
    for (accessor, secret) in tokens {
      let token =
        #"{"AccessorID": "\#(accessor)", "SecretID": "\#(secret)", "Policies": [{"Name": "global-management"}]}"#
      try await ask("PUT", "/v1/acl/token", token)
    }
    try await useToken(tokens[0].secret)
    try await handlerIsCalled(withValue: "1")
    try await useToken(tokens[1].secret)
    try await ask("DELETE", "/v1/acl/token/" + tokens[0].accessor)
    // The first change may still answer a query that was asked with the old token.
    try await handlerIsCalled(withValue: "2")
    try await handlerIsCalled(withValue: "3")
    await client.shutdown()
    await running.agent.stop()
  }
}

extension RunningAgent {
  /// The current settings of the component, as text.
  func inForce(_ part: ReloadPart) -> String {
    switch part {
    case .node: "\(agent.local.node)"
    case .tokens:
      [
        agent.credentials.user, agent.credentials.agent, agent.credentials.dns, "\(agent.local.tokens)",
        "\(agent.access?.knows("new-agent_recovery") ?? false)",
        "\(agent.server?.secondary?.replicationToken == Secret("new-replication"))",
      ].joined(separator: ",")
    case .tls: "\(agent.security.settings)"
    case .logging: "\(sink.level)"
    case .telemetry: "\(agent.state.withLock { $0.metrics }?.plan.withLock { $0 } as Any)"
    case .dns: "\(agent.dns?.settings as Any)"
    case .http: "\(agent.httpAPI?.settings.values as Any)"
    case .checks: "\(agent.local.discardsCheckOutput)"
    case .cache: "\(agent.cache.fetchRate)"
    case .lastGoodAnswers: "\(agent.lastGood?.settings as Any)"
    case .calls: calls
    case .requestLimits: "\(agent.server?.limiter.limits as Any)"
    case .proxies: "\(agent.state.withLock { $0.proxies }?.plane.updatesPerSecond ?? 0)"
    case .snapshots: "\(agent.server?.raft.currentStatus.snapshots as Any)"
    case .subjects:
      "\(agent.server.map(\.store.current.tables).map { $0.keyHistory.rules + $0[CatalogChange.history].rules + $0[ConfigChange.history].rules } ?? [])"
    case .configEntries: "\(agent.server?.leaderTasks.components[BootstrapEntries.self]?.entries.count ?? 0)"
    case .definitions: "\(agent.local.services().map(\.id)) \(agent.local.checks().map(\.checkID))"
    case .watches: "\(agent.watches.running)"
    }
  }

  fileprivate var calls: String {
    let client = agent.cluster.backend.client
    let bucket = client.bucket.withLock { $0.map { "\($0.rate) \($0.burst)" } ?? "unlimited" }
    return "\(client.callTimeout) \(bucket) \(agent.cluster.listener?.connectionsPerClientMax ?? 0)"
  }
}
