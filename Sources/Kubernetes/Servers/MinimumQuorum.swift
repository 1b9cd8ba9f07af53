import ConsulClient
import Logging
import Model

/// Makes autopilot's `MinQuorum` follow the number of servers. The servers read that option from their configuration
/// only when the cluster forms.
struct MinimumQuorum: Sendable {
  let set: ServerSet
  let secrets: ServerSecrets
  let client: ConsulClient

  /// Holds the number of servers that was last seen, so that a change during a restart is not missed.
  private var path: String { secrets.settings.dataFolder + "/replicas" }

  func follow() async throws {
    let former = (try? FileReader.readTrimmed(path)).flatMap { Int($0) }
    guard let size = try await set.size(), size != former else { return }
    var configuration = try await client.operator.autopilotConfiguration()
    // Any other value is an operator's choice.
    if let former, configuration.integer("MinQuorum") == former {
      let index = UInt64(clamping: configuration.integer("ModifyIndex") ?? 0)
      configuration.set("MinQuorum", Dynamic(integer: size))
      guard try await client.operator.setAutopilotConfiguration(configuration, ifIndex: index) else { return }
      secrets.logger.info("set autopilot's minimum quorum to the number of servers", metadata: ["servers": "\(size)"])
    }
    try secrets.write(Secret("\(size)\n"), path)
  }
}
