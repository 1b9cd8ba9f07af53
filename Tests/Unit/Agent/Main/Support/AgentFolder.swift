import ConsulClient
import Foundation
import ProconsulTestIsolation

/// A directory for the files of agent processes. Both are removed with this object.
final class AgentFolder {
  let path: String
  private(set) var agents: [AgentProcess] = []

  init() throws {
    path = FileManager.default.temporaryDirectory.path + "/agents-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  deinit {
    stop()
    try? FileManager.default.removeItem(atPath: path)
  }

  /// Ends all agents without any warning.
  func stop() {
    for agent in agents {
      agent.kill()
      agent.waitUntilGone()
    }
    agents = []
  }

  func stop(_ agent: AgentProcess) {
    agent.kill()
    agent.waitUntilGone()
    agents.removeAll { $0 === agent }
  }

  /// Waits until an agent ends by itself.
  ///
  /// - Returns: its exit code.
  func end(of agent: AgentProcess) -> Int32 {
    defer { agents.removeAll { $0 === agent } }
    return agent.waitUntilGone()
  }

  /// Runs a command of the binary in the folder.
  func run(_ arguments: String...) throws {
    let process = Process()
    process.executableURL = URL(filePath: AgentProcess.binary)
    process.arguments = arguments
    process.currentDirectoryURL = URL(filePath: path)
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    process.waitUntilExit()
    guard process.terminationStatus == 0 else { throw AgentFailure("\(arguments) ended with an error") }
  }

  func write(_ name: String, _ text: String) throws {
    try text.write(toFile: "\(path)/\(name)", atomically: true, encoding: .utf8)
  }

  /// Starts an agent, with its data in a folder of its name.
  @discardableResult
  func start(
    _ name: String, _ address: String, _ settings: [String: Any], variables: [String] = []
  ) throws -> AgentProcess {
    var configuration: [String: Any] = [
      "node_name": name, "data_dir": "\(path)/\(name)", "bind_addr": address, "client_addr": address,
      "retry_interval": "1s", "performance": ["raft_multiplier": 1],
      "ports": ["dns": -1, "grpc": -1, "grpc_tls": -1],
    ]
    configuration.merge(settings) { $1 }
    let file = "\(path)/\(name).json"
    try JSONSerialization.data(withJSONObject: configuration).write(to: URL(filePath: file))
    let agent = try AgentProcess(
      arguments: ["agent", "-config-file=\(file)"], log: "\(path)/\(name).log", variables: variables)
    agents.append(agent)
    return agent
  }

  /// Retries until there is a result, as long as all agents are running. The time limit of the test ends endless waits.
  func until<Value>(_ attempt: () async throws -> Value?) async throws -> Value {
    do {
      return try await eventualValue(within: .seconds(3600)) {
        for agent in agents { try agent.requireAlive() }
        return try? await attempt()
      }
    } catch is CancellationError {
      throw AgentFailure("the time is over:\n\(agents.map(\.output).joined(separator: "\n\n"))")
    }
  }

  static func client(_ address: String, token: String = "") throws -> ConsulClient {
    var configuration = ClientConfiguration(address: try AgentAddress(parsing: "http://\(address):8500"))
    configuration.token = token
    return try ConsulClient(configuration)
  }
}
