import Model
import ProconsulAgentConfiguration
import ProconsulEnrollment

extension MachineCredentials {
  static let forgottenNotice =
    "the servers have forgotten this ephemeral machine, because it left or was gone for too long. Start it with a valid join token"

  /// How long a start waits for the servers. Without their response, the agent starts with the credentials that it has.
  private static let patience = Duration.seconds(3)

  /// Whether a refusal means that the servers have forgotten this machine.
  func isForgotten(given error: any Error) -> Bool {
    grant?.isEphemeral == true && (error as? EnrollmentRefusal)?.kind == .denied
  }

  /// Asks the servers before an ephemeral machine starts, because it must not gossip under a name that is now another's.
  func isForgotten(asking loader: ConfigurationLoader) async -> Bool {
    var loader = loader
    loader.automatic = values
    guard let grant, grant.isEphemeral, let configuration = try? loader.load().configuration,
      difference(from: configuration) == nil,
      let nodeID = try? NodeIdentity.load(for: configuration, dataDirectory: configuration.dataDirectory)
    else { return false }
    let request = Task {
      try await GrantRequest(self, nodeID: nodeID, configuration).send(to: grant.servers.map(\.rpc).shuffled())
    }
    let limit = Task {
      try await Task.sleep(for: Self.patience)
      request.cancel()
    }
    defer { limit.cancel() }
    guard case .failure(let error) = await request.result else { return false }
    return isForgotten(given: error)
  }
}
