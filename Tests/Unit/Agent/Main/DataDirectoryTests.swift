import Foundation
import Model
import ProconsulAgentConfiguration
import ProconsulRaft
import ProconsulTelemetry
import Synchronization
import Testing

@testable import ProconsulAgent

/// Errors about invalid files in the data directory.
@Suite struct DataDirectoryTests {
  private let folder = FileManager.default.temporaryDirectory.path + "/data-\(UUID().uuidString)"
  private static let key = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
  private static let otherKey = "cg8StVXbQJ0gPvMd9o7yrg=="

  private func configuration(_ text: String) throws -> RuntimeConfiguration {
    var flags = AgentFlags()
    flags.fragments = ["data_dir = \"\(folder)\" bind_addr = \"127.0.0.1\"", text]
    return try ConfigurationLoader(flags: flags).load().configuration
  }

  private func write(_ name: String, _ text: String) throws {
    try FileManager.default.createDirectory(atPath: "\(folder)/serf", withIntermediateDirectories: true)
    try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8)
  }

  @Test(arguments: [
    ("node-id", "web-1", "it contains no valid node id (uuid string is wrong length). Write the node id from"),
    ("acl-tokens.json", "{\"agent\":", "unexpected end of JSON input. Correct it, or delete it and set"),
    ("acl-tokens.json", "{\"agent\": 1}", "agent is not a string. Correct it, or delete it and set"),
    ("serf/local.keyring", "[\"short\"]", "not a list of keys. Write the keys from"),
  ])
  func damagedFileIsReportedWithARemedy(name: String, text: String, message: String) throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write(name, text)
    let configuration = try configuration("acl { enable_token_persistence = true }")
    let error = #expect(throws: AgentError.self) {
      _ = try NodeIdentity.load(configured: "", dataDirectory: folder)
      var tokens = configuration.acl.tokens
      try AgentTokenStore(configuration, dataDirectory: folder).load(into: &tokens)
      _ = try KeyringStore(configuration, dataDirectory: folder)
    }
    #expect(error?.description.hasPrefix("cannot use \(folder)/\(name): \(message)") == true, "\(error as Any)")
  }

  @Test func damagedLogIsReportedWithARemedy() {
    let error = StorageError.lost(entries: 7...9, cause: "raft/log/1.log is corrupt")
    #expect(
      error.advice.hasPrefix("raft/log/1.log is corrupt; no server has an intact copy of the log entries 7 to 9. To go")
    )
    #expect(StorageError.inUse(path: "raft").advice.contains("`data_dir`"))
  }

  @Test func keyNotInTheKeyringLogsAWarning() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let log = Records()
    LogOutput.shared.add(log)
    defer { LogOutput.shared.remove(log) }
    func start(_ key: String) throws -> [String] {
      let store = try KeyringStore(configuration("encrypt = \"\(key)\""), dataDirectory: folder)
      #expect(store.primaryKey(wan: false) == Self.key)
      return log.take().filter { $0.contains(folder) }
    }
    #expect(try start(Self.key).isEmpty)
    #expect(try start(Self.key).isEmpty)
    let warnings = try start(Self.otherKey)
    #expect(warnings.count == 1 && warnings.first?.contains("ignoring `encrypt`") == true)
  }
}

private final class Records: LogSink {
  private let lines = Mutex<[String]>([])
  let level = LogLevel.warn

  func write(_ record: LogRecord) { lines.withLock { $0.append(record.line) } }

  func take() -> [String] {
    lines.withLock { lines in
      defer { lines = [] }
      return lines
    }
  }
}
