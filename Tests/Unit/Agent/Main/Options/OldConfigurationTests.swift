import Foundation
import ProconsulTestIsolation
import Testing

#if canImport(FoundationNetworking)
  import FoundationNetworking
#endif

@testable import ProconsulAgent

/// Agents with configurations for old releases of Consul, queried over HTTP.
@Suite(.exclusive) struct OldConfigurationTests {
  /// Retries a request until there is a leader.
  private func ask(_ address: String, _ path: String) async throws -> BlockingClient.Response {
    try await eventualValue {
      var client = BlockingClient(address: address, port: 8500)
      guard let response = client?.send("GET", path), response.status != 500 else { return nil }
      return response
    }
  }

  @Test(.timeLimit(.minutes(1))) func aclDatacenterEnablesACLs() async throws {
    let address = Loopback.address()
    let running = try await RunningAgent(
      at: address, #"acl_datacenter = "dc1" acl_default_policy = "deny" acl_master_token = "root""#)
    #expect(try await ask(address, "/v1/kv/a").status == 403)
    #expect(try await ask(address, "/v1/agent/self").status == 403)
    var root = try await ask(address, "/v1/agent/self?token=root")
    // The token is made once a server leads.
    while root.status == 403 { root = try await ask(address, "/v1/agent/self?token=root") }
    #expect(root.status == 200)
    await running.agent.stop()
  }

  @Test(.timeLimit(.minutes(1))) func uiDirReplacesTheBuiltInUI() async throws {
    let folder = FileManager.default.temporaryDirectory.path + "/interface-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: folder + "/www/assets", withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let large = String(repeating: "0123456789", count: 100_000)
    for (name, text) in [
      "www/index.html": "<h1>own</h1>", "www/assets/a.css": "body{}", "www/large.txt": large, "secret": "secret",
    ] { try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8) }
    let address = Loopback.address()
    let running = try await RunningAgent(
      at: address, "ui_dir = \"\(folder)/www\" http_config { block_endpoints = [\"/\"] }")
    let expected = [
      ("/ui/", "<h1>own</h1>", "text/html; charset=utf-8"), ("/ui/assets/a.css", "body{}", "text/css; charset=utf-8"),
      // Pages of the UI, and paths that would leave the directory.
      ("/ui/dc1/services", "<h1>own</h1>", "text/html; charset=utf-8"),
      ("/ui/assets", "<h1>own</h1>", "text/html; charset=utf-8"),
      ("/ui/%2e%2e/secret", "<h1>own</h1>", "text/html; charset=utf-8"),
    ]
    for (path, body, type) in expected {
      let response = try await ask(address, path)
      #expect(String(decoding: response.body, as: UTF8.self) == body, "\(path)")
      #expect(response.headers["content-type"] == type, "\(path)")
    }
    let (data, _) = try await URLSession.shared.data(
      from: try #require(URL(string: "http://\(address):8500/ui/large.txt")))
    #expect(String(decoding: data, as: UTF8.self) == large)
    #expect(try await ask(address, "/").headers["location"] == "/ui/")
    await running.agent.stop()
  }
}
