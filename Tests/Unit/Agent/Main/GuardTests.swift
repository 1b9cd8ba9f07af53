import Foundation
import Model
import ProconsulAgentConfiguration
import Testing

@testable import ProconsulAgent

/// Checks that an agent runs before it starts.
@Suite struct GuardTests {
  private func configuration(_ text: String) throws -> RuntimeConfiguration {
    var flags = AgentFlags()
    flags.fragments = ["data_dir = \"/nowhere\" bind_addr = \"127.0.0.1\"", text]
    return try ConfigurationLoader(flags: flags).load().configuration
  }

  private func folder() throws -> String {
    let path = FileManager.default.temporaryDirectory.path + "/guards-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    return path
  }

  @Test func serverOfflineForTooLongDoesNotRejoin() throws {
    let folder = try folder()
    defer { try? FileManager.default.removeItem(atPath: folder) }
    #expect(LastSeenFile(try configuration("server = false"), dataDirectory: folder) == nil)
    #expect(LastSeenFile(try configuration("server = true"), dataDirectory: nil) == nil)
    let lastSeen = try #require(
      LastSeenFile(try configuration("server = true server_rejoin_age_max = \"6h\""), dataDirectory: folder))
    try lastSeen.check(now: 1_000_000)
    try lastSeen.update(now: 1_000_000)
    try lastSeen.check(now: 1_000_000 + 6 * 3600)
    let error = #expect(throws: AgentError.self) { try lastSeen.check(now: 1_000_001 + 6 * 3600) }
    #expect(
      error?.description.hasPrefix(
        "refusing to rejoin cluster: this server last ran more than server_rejoin_age_max"
          + " (6h0m0s) ago") == true)
    // A clock set back, or a truncated file, does not prevent the start.
    try lastSeen.check(now: 0)
    try "{\"last_seen".write(toFile: folder + "/server_metadata.json", atomically: true, encoding: .utf8)
    try lastSeen.check(now: 2_000_000_000)
  }

  @Test(
    arguments: [
      ("mode = \"600\"", 0o600, nil, nil), ("user = \"root\" group = \"7\"", nil, 0, 7),
      ("user = \"12\"", nil, 12, nil),
      ("", nil, nil, nil),
    ] as [(String, UInt32?, UInt32?, UInt32?)])
  func socketsGetTheConfiguredOwnerAndMode(text: String, mode: UInt32?, user: UInt32?, group: UInt32?) async throws {
    let permissions = try await SocketPermissions(
      configuration("addresses { http = \"unix:///tmp/s\" } unix_sockets { \(text) }"))
    #expect(permissions.mode == mode && permissions.user == user && permissions.group == group)
  }

  @Test(arguments: ["mode = \"rw\"", "mode = \"99\"", "user = \"no such user\"", "group = \"staff\""])
  func invalidSocketPermissionsAreRejected(text: String) async throws {
    let sockets = try configuration("addresses { http = \"unix:///tmp/s\" } unix_sockets { \(text) }")
    await #expect(throws: AgentError.self) { try await SocketPermissions(sockets) }
    #expect(
      try await SocketPermissions(configuration("unix_sockets { \(text) }")) == SocketPermissions(configuration("")))
  }

  @Test func hostIDIsStableAndDoesNotRevealTheMachineID() throws {
    let folder = try folder()
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try "0123456789ABCDEF\n".write(toFile: folder + "/machine-id", atomically: true, encoding: .utf8)
    let id = try #require(NodeIdentity.hostID([folder + "/absent", folder + "/machine-id"]))
    #expect(Identifier.isValid(id) && !id.contains("0123456789"))
    #expect(NodeIdentity.hostID([folder + "/machine-id"]) == id && NodeIdentity.hostID([]) == nil)
  }
}
