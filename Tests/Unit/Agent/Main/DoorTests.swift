import ConsulClient
import Foundation
import Model
import ProconsulTestIsolation
import Testing

/// Deleted tokens are rejected, and secrets are never logged.
@Suite(.exclusive) struct DoorTests {
  @Test(.timeLimit(.minutes(2))) func deletedTokenIsRejectedAndNeverLogged() async throws {
    let folder = try AgentFolder()
    let address = Loopback.address()
    try folder.start(
      "s1", address,
      [
        "server": true, "bootstrap": true, "log_level": "trace", "connect": ["enabled": true],
        "acl": ["enabled": true, "default_policy": "deny", "tokens": ["initial_management": "root", "agent": "root"]],
      ])
    let root = try AgentFolder.client(address, token: "root")
    let made = try await folder.until {
      try await root.perform(
        APIRequest("PUT", "/v1/acl/token", body: Array(#"{"ServiceIdentities":[{"ServiceName":"web"}]}"#.utf8)))
    }
    let token = try Dynamic(json: made.body)
    let secret = try #require(token["SecretID"]?.string)
    let forged = "web\\n2026-01-02T15:04:05.678Z [ERROR] agent: forged"
    for name in ["web", forged] {
      try await root.perform(
        APIRequest("PUT", "/v1/agent/service/register", body: Array("{\"Name\":\"\(name)\"}".utf8)))
    }

    let holder = try AgentFolder.client(address, token: secret)
    func first(_ path: String) async throws -> APIResponse { try await holder.perform(APIRequest("GET", path)) }
    let leaf = try await folder.until { try await first("/v1/agent/connect/ca/leaf/web") }
    let index = try #require(try Dynamic(json: leaf.body)["ModifyIndex"]?.uint)
    let hash = try #require(try Dynamic(json: try await first("/v1/agent/service/web").body)["ContentHash"]?.string)
    let waiting: [(path: String, parameters: KeyValuePairs<String, String?>)] = [
      ("/v1/agent/connect/ca/leaf/web", ["index": String(index), "wait": "10m"]),
      ("/v1/agent/service/web", ["hash": hash, "wait": "10m"]), ("/v1/event/list", ["index": "1", "wait": "10m"]),
      ("/v1/health/service/web", ["index": "1000000", "wait": "10m"]),
    ]
    try await withThrowingTaskGroup(of: (String, ClientError?).self) { group in
      for (path, parameters) in waiting {
        group.addTask {
          do {
            try await holder.perform(APIRequest("GET", path, QueryOptions(), parameters))
            return (path, nil)
          } catch let error as ClientError {
            return (path, error)
          }
        }
      }
      let accessor = try #require(token["AccessorID"]?.string)
      try await root.perform(APIRequest("DELETE", "/v1/acl/token/\(accessor)"))
      for try await (path, error) in group {
        #expect(error == .unexpectedStatus(code: 403, body: "ACL not found"), "\(path)")
      }
    }

    guard var plain = BlockingClient(address: address, port: 8500) else { throw AgentFailure("nobody listens") }
    _ = plain.send("GET", "/v1/status/leader?stale&%74oken=\(secret)")
    var log = ""
    // The agent writes its log on another thread.
    while !log.contains("token=<hidden>") {
      try Task.checkCancellation()
      log = try String(contentsOfFile: folder.path + "/s1.log", encoding: .utf8)
      await Task.yield()
    }
    #expect(!log.contains(secret))
    #expect(log.contains("forged") && !log.split(separator: "\n").contains { $0.hasSuffix("agent: forged") })
    await root.shutdown()
    await holder.shutdown()
  }
}
