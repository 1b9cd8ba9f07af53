import Foundation
import Glibc
import ProconsulTestIsolation
import Testing

/// What service managers and test harnesses expect from the real binary.
@Suite(.exclusive) struct SurroundingsTests {
  /// The file that `TestServer` of `github.com/hashicorp/consul/sdk/testutil` writes for a server, with all that a test may add.
  private static func harness(_ address: String) -> [String: Any] {
    [
      "node_name": "node-2f1c", "node_id": "2f1c9a4e-70cf-ec7d-7b1f-1d8a44f0f6a1", "node_meta": ["a": "b"],
      "performance": ["raft_multiplier": 1], "bootstrap": true, "server": true, "datacenter": "dc1",
      "segments": NSNull(), "disable_update_check": true, "log_level": "debug", "bind_addr": address,
      "addresses": ["http": address], "raft_protocol": 3, "primary_datacenter": "dc1",
      "ports": [
        "dns": 8600, "http": 8500, "https": 8501, "serf_lan": 8301, "serf_wan": 8302, "server": 8300, "grpc": 8502,
        "grpc_tls": 8503, "proxy_min_port": 20000, "proxy_max_port": 20255,
      ],
      "acl": [
        "enabled": true, "default_policy": "allow", "down_policy": "extend-cache", "policy_ttl": "30s",
        "token_ttl": "30s",
        "disabled_ttl": "30s", "enable_key_list_policy": true, "enable_token_replication": true,
        "tokens": ["initial_management": "8a1f5f4e-0000-4444-8888-5b6f1a2b3c4d"],
      ] as [String: Any],
      "encrypt": "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=", "verify_incoming": false, "verify_outgoing": false,
      "enable_script_checks": true, "enable_debug": true, "skip_leave_on_interrupt": true,
      "connect": [
        "enabled": true, "ca_config": ["cluster_id": "11111111-2222-3333-4444-555555555555"],
      ] as [String: Any],
      "peering": ["enabled": true], "autopilot": ["server_stabilization_time": "1s"], "audit": ["enabled": false],
      "version": "1.21.4", "version_prerelease": "dev", "version_metadata": "ent", "revision": "abc",
      "build_date": "2025-08-13T17:00:00Z", "ae_interval": "10s", "check_reap_interval": "1s",
      "check_deregister_interval_min": "1s", "sync_coordinate_rate_target": 64.0, "sync_coordinate_interval_min": "15s",
      "check_output_max_size": 4096,
    ]
  }

  @Test(.timeLimit(.minutes(1))) func serverStartsWithConfigurationOfConsulsTestHarness() async throws {
    let folder = try AgentFolder()
    let address = Loopback.address()
    let agent = try folder.start("harness", address, Self.harness(address))
    let roots = try await folder.until { () -> String? in
      var client = BlockingClient(address: address, port: 8500)
      guard let response = client?.send("GET", "/v1/agent/connect/ca/roots"), response.status == 200 else { return nil }
      let text = String(decoding: response.body, as: UTF8.self)
      return text.contains(".consul\"") ? text : nil
    }
    #expect(roots.contains("11111111-2222-3333-4444-555555555555.consul"))
    // So it is ended when the test is over.
    agent.signal(SIGINT)
    #expect(folder.end(of: agent) == 1)
  }

  @Test(.timeLimit(.minutes(1))) func serviceManagerIsNotifiedAfterJoining() async throws {
    let clientAddress = Loopback.address()
    let serverAddress = Loopback.address()
    let folder = try AgentFolder()
    let waiting = try NotifySocket("@proconsul-\(UUID().uuidString)")
    let client: [String: Any] = ["server": false, "retry_join": [serverAddress], "retry_interval": "100ms"]
    try folder.start("client", clientAddress, client, variables: ["NOTIFY_SOCKET=\(waiting.name)"])
    _ = try await folder.until { BlockingClient(address: clientAddress, port: 8500) == nil ? nil : true }
    #expect(waiting.receive(waits: false) == nil)
    let alone = try NotifySocket(folder.path + "/notify")
    let server: [String: Any] = ["server": true, "bootstrap": true]
    try folder.start("server", serverAddress, server, variables: ["NOTIFY_SOCKET=\(alone.name)"])
    #expect(alone.receive(waits: true) == "READY=1")
    #expect(waiting.receive(waits: true) == "READY=1")
  }

  @Test(.timeLimit(.minutes(1)), arguments: ["", "_wan"])
  func agentExitsWithAnErrorAfterMaximumJoinAttempts(pool: String) async throws {
    let folder = try AgentFolder()
    let settings: [String: Any] = [
      "server": true, "bootstrap": true, "retry_join\(pool)": [Loopback.address()], "retry_max\(pool)": 2,
      "retry_interval\(pool)": "10ms",
    ]
    let agent = try folder.start("lonely", Loopback.address(), settings)
    #expect(folder.end(of: agent) == 1)
    #expect(agent.output.contains("gave up joining the cluster"))
  }

  @Test(.timeLimit(.minutes(1))) func metricsArePrintedOnASignal() async throws {
    let address = Loopback.address()
    let folder = try AgentFolder()
    let agent = try folder.start("measured", address, ["server": true, "bootstrap": true, "log_level": "error"])
    _ = try await folder.until { BlockingClient(address: address, port: 8500) == nil ? nil : true }
    agent.signal(SIGUSR1)
    let line = try await folder.until {
      try String(contentsOfFile: folder.path + "/measured.log", encoding: .utf8).split(separator: "\n")
        .first { $0.contains("][G] 'consul.") }
    }
    #expect(
      line.wholeMatch(of: /\[\d{4}-\d\d-\d\d \d\d:\d\d:\d0 \+0000 UTC\]\[G\] '[^']+': -?\d+\.\d{3}/) != nil, "\(line)")
  }

  @Test(
    .timeLimit(.minutes(1)),
    arguments: [
      ("ports.http", 8500), ("ports.dns", 8600), ("ports.server", 8300),
      ("ports.serf_lan", 8301), ("ports.grpc_tls", 8503),
    ])
  func errorForAPortInUseNamesItsOption(option: String, port: Int) async throws {
    let address = Loopback.address()
    let folder = try AgentFolder()
    let owner = try folder.start("owner", address, ["server": true, "bootstrap": true, "ports": ["dns": 8600]])
    _ = try await folder.until { BlockingClient(address: address, port: 8500) == nil ? nil : true }
    // All ports but the one in question are others.
    var ports = ["dns": 9600, "http": 9500, "server": 9300, "serf_lan": 9301, "serf_wan": 9302, "grpc_tls": -1]
    ports[String(option.dropFirst("ports.".count))] = nil
    let second = try folder.start("second", address, ["server": true, "bootstrap": true, "ports": ports])
    #expect(folder.end(of: second) == 1)
    #expect(second.output.contains("cannot listen on \(address):\(port) for"))
    #expect(second.output.contains("(`\(option)`): Address already in use"))
    try owner.requireAlive()
  }
}

/// The socket on which systemd listens for units with `Type=notify`.
private final class NotifySocket {
  let name: String
  private let descriptor: Int32

  init(_ name: String) throws {
    self.name = name
    descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    var bytes = Array(name.utf8)
    if name.hasPrefix("@") { bytes[0] = 0 }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    let length = socklen_t(MemoryLayout<sa_family_t>.size + bytes.count)
    let result = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, length) }
    }
    guard result == 0 else { throw AgentFailure("cannot bind \(name): \(String(cString: strerror(errno)))") }
  }

  deinit { close(descriptor) }

  func receive(waits: Bool) -> String? {
    var buffer = [UInt8](repeating: 0, count: 256)
    let count = recv(descriptor, &buffer, buffer.count, waits ? 0 : Int32(MSG_DONTWAIT))
    return count > 0 ? String(decoding: buffer[..<count], as: UTF8.self) : nil
  }
}
