import Basics
import ConsulClient
import Foundation
import ProconsulTestIsolation
import ProconsulTestSeed
import Testing

/// Archives too large for memory are written to disk as they arrive.
@Suite(.exclusive) struct RestoreTests {
  private static let address = Loopback.address()

  @Test func aLargeArchiveIsRestoredAndADamagedOneChangesNothing() async throws {
    let folder = FileManager.default.temporaryDirectory.path + "/restore-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let agent = try AgentProcess(
      arguments: [
        "agent", "-server", "-bootstrap-expect=1", "-node=restored", "-data-dir=\(folder)/data", "-log-level=warn",
        "-client=\(Self.address)", "-bind=\(Self.address)",
      ], log: folder + "/log")
    defer {
      agent.kill()
      agent.waitUntilGone()
    }
    let client = try ConsulClient(
      ClientConfiguration(address: AgentAddress(endpoint: .host(Self.address, port: 8500))))
    try await wait(for: agent, client)
    var random = SeededRandom(seed: TestSeed.value)
    let values = (0..<60).map { _ in (0..<100_000).map { _ in UInt8.random(in: 0...255, using: &random) } }
    for (number, value) in values.enumerated() { try await put("v/\(number)", value, client) }
    var archive: [UInt8] = []
    for try await piece in try await client.snapshots.save() { archive += piece }
    // More than the write buffer.
    try #require(archive.count > 5 << 20)
    try await put("v/0", Array("changed".utf8), client)

    var damaged = archive
    damaged[archive.count / 2] ^= 0xFF
    await #expect(throws: ClientError.self) { try await client.snapshots.restore(damaged) }
    #expect(try await get("v/0", client) == Array("changed".utf8))

    try await client.snapshots.restore(archive)
    for (number, value) in values.enumerated() { #expect(try await get("v/\(number)", client) == value) }
    let left = try FileManager.default.contentsOfDirectory(atPath: folder + "/data")
    #expect(left.allSatisfy { !$0.hasPrefix("restore.") })
    await client.shutdown()
  }

  private func wait(for agent: AgentProcess, _ client: ConsulClient) async throws {
    try await eventually("the agent takes a write") {
      try agent.requireAlive()
      return (try? await put("started", [], client)) != nil
    }
  }

  private func put(_ key: String, _ value: [UInt8], _ client: ConsulClient) async throws {
    try await client.perform(APIRequest("PUT", "/v1/kv/\(key)", body: value))
  }

  private func get(_ key: String, _ client: ConsulClient) async throws -> [UInt8] {
    try await client.perform(APIRequest("GET", "/v1/kv/\(key)", QueryOptions(), ["raw": "1"])).body
  }
}
