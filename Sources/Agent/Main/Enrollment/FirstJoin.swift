import Basics
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulEnrollment
import ProconsulTelemetry

/// Enrolls a machine with a join token, before its agent starts.
struct FirstJoin {
  private static let backoff = Backoff(from: .seconds(1), upTo: .seconds(10))

  private let token: JoinToken
  /// The configuration, with the token's node name, partition and datacenter as defaults.
  private let configuration: RuntimeConfiguration
  private let logger = LogOutput.logger("agent.enrollment")

  init(_ token: JoinToken, _ loader: ConfigurationLoader) throws {
    self.token = token
    var loader = loader
    loader.automatic.place(
      node: token.node, partition: token.partition, datacenter: token.datacenter, domain: token.domain)
    // Without `tenancy.enabled` a configured partition would be ignored, and the agent would join another one.
    loader.automatic["tenancy.enabled"] = true
    configuration = try loader.load().configuration
    guard configuration.datacenter == token.datacenter else {
      throw AgentError.configuration(
        "the join token is for the datacenter \(token.datacenter), but this agent is configured for \(configuration.datacenter)"
      )
    }
    if let problem = Machine.problem(withName: configuration.nodeName) { throw AgentError.configuration(problem) }
  }

  /// Retries until a server has granted or rejected the enrollment.
  func run(storingIn file: CredentialsFile) async throws {
    let nodeID = try NodeIdentity.load(for: configuration, dataDirectory: DataDirectory.prepare(configuration))
    var pending = MachineCredentials(configuration)
    // The servers may have enrolled this machine during an earlier start, without the agent storing their response.
    if let earlier = file.current, earlier.grant == nil, earlier.difference(from: configuration) == nil {
      pending = earlier
    }
    pending.joinTokenID = token.id
    try await file.write(pending)
    var granted = try await grant(for: GrantRequest(pending, nodeID: nodeID, token: token, configuration))
    if granted.isServer { granted.serverDefaults = granted.grant?.settings }
    try await file.write(granted)
    logger.info(
      "enrolled this machine", metadata: ["datacenter": "\(token.datacenter)", "join_token_id": "\(token.id)"])
  }

  private func grant(for request: GrantRequest) async throws -> MachineCredentials {
    let discovery = ServerDiscovery("retry_join", configuration.join.lan)
    var failures = 0
    while true {
      let configured = ClusterConnections.serverAddresses(await discovery.addresses(), configuration)
      do {
        return try await request.send(to: token.servers.shuffled() + configured.filter { !token.servers.contains($0) })
      } catch let refusal as EnrollmentRefusal {
        throw AgentError.configuration("cannot join the datacenter: \(explanation(of: refusal))")
      } catch let error as GrantRequest.Unanswered {
        if error.failures.allSatisfy({ $0.error is GrantRequest.OtherAuthority }) {
          throw AgentError.configuration(
            """
            cannot join the datacenter: the servers at \(error.failures.map(\.server).joined(separator: ", ")) have \
            another CA than the join token names, so no secret was sent to them. The token is from another \
            datacenter, or from before this datacenter was recreated: create a new token with `consul operator \
            join-token create`
            """)
        }
        failures += 1
        logger.warning("cannot join the datacenter yet, will retry", metadata: ["error": "\(error)"])
        try await Task.sleep(for: Self.backoff.delay(after: failures, jitter: 1...1.25))
      }
    }
  }

  /// Explains a rejection to the user. The servers forget a token some time after it has expired.
  private func explanation(of refusal: EnrollmentRefusal) -> String {
    guard refusal.kind == .unknownToken, WallClock.now() >= token.expiresAt else { return refusal.description }
    return
      "the join token \(token.id) expired at \(token.expiresAt): create another with `consul operator join-token create`"
  }
}
