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
  private let founding: FoundingToken?
  private let loader: ConfigurationLoader
  /// The configuration, with the token's node name, partition and datacenter as defaults.
  private let configuration: RuntimeConfiguration
  private let logger = LogOutput.logger("agent.enrollment")

  init(_ given: ConfiguredToken, _ loader: ConfigurationLoader) throws {
    token = given.join
    founding = given.founding
    var loader = loader
    loader.automatic.place(
      node: token.node, partition: token.partition, datacenter: token.datacenter, domain: token.domain)
    self.loader = loader
    // Without `tenancy.enabled` a configured partition would be ignored, and the agent would join another one.
    loader.automatic["tenancy.enabled"] = true
    configuration = try loader.load().configuration
    guard configuration.datacenter == token.datacenter else {
      throw AgentError.configuration(
        "the join token is for the datacenter \(token.datacenter), but this agent is configured for \(configuration.datacenter)"
      )
    }
    if let problem = Machine.problem(withName: configuration.nodeName) { throw AgentError.configuration(problem) }
    if founding != nil, !configuration.isServer {
      throw AgentError.configuration(
        "this founding token is for servers: add -server, or use the token for client agents")
    }
    if token.servers.isEmpty, configuration.join.lan.isEmpty {
      throw AgentError.configuration("the join token contains no address of a server: set retry_join")
    }
  }

  /// Retries until a server has granted or rejected the enrollment, or until this server may help to create the datacenter.
  func run(storingIn file: CredentialsFile) async throws {
    let nodeID = try NodeIdentity.load(for: configuration, dataDirectory: DataDirectory.prepare(configuration))
    var pending = MachineCredentials(configuration)
    // The servers may have enrolled this machine during an earlier start, without the agent storing their response.
    if let earlier = file.current, earlier.grant == nil, earlier.difference(from: configuration) == nil {
      pending = earlier
    }
    pending.joinTokenID = token.id
    try await file.write(pending)
    guard var granted = try await grant(for: GrantRequest(pending, nodeID: nodeID, token: token, configuration)) else {
      return try await becomeProvisional(pending, storingIn: file)
    }
    if granted.isServer { granted.serverDefaults = granted.grant?.settings }
    try await file.write(granted)
    logger.info(
      "enrolled this machine", metadata: ["datacenter": "\(token.datacenter)", "join_token_id": "\(token.id)"])
  }

  private func becomeProvisional(_ pending: MachineCredentials, storingIn file: CredentialsFile) async throws {
    guard let founding else { preconditionFailure("without a founding token, the machine waits for a grant") }
    try await file.write(FirstServer.provisional(pending, founding, loader))
    logger.info(
      "no server of an existing datacenter responds: will join one that appears, or create it with the other new servers",
      metadata: ["bootstrap_expect": "\(configuration.bootstrapExpect)"])
  }

  /// Why this server must not help to create the datacenter of its founding token; nil if it may.
  private func obstacle(toFounding founding: FoundingToken, hasReachedDatacenter: Bool) -> String? {
    if hasReachedDatacenter { return "a server of an existing datacenter has responded" }
    if DataDirectory.hasServerState(configuration) { return "the data directory contains the state of a server" }
    if configuration.bootstrapExpect < 2 { return "bootstrap_expect is not set" }
    if configuration.join.lan.isEmpty { return "retry_join is not set" }
    if WallClock.now() < founding.deadline { return nil }
    return "the token could create one only until \(founding.deadline). For a new datacenter, generate new secrets"
  }

  /// - Returns: nil if the datacenter does not seem to exist, and this server may help to create it.
  private func grant(for request: GrantRequest) async throws -> MachineCredentials? {
    var hasReachedDatacenter = false
    let discovery = ServerDiscovery("retry_join", configuration.join.lan)
    var failures = 0
    while true {
      let configured = ClusterConnections.serverAddresses(await discovery.addresses(), configuration)
      do {
        return try await request.send(to: token.servers.shuffled() + configured.filter { !token.servers.contains($0) })
      } catch let refusal as EnrollmentRefusal {
        throw AgentError.configuration("cannot join the datacenter: \(explanation(of: refusal))")
      } catch let error as GrantRequest.Unanswered {
        if !error.failures.isEmpty, error.failures.allSatisfy({ $0.error is GrantRequest.OtherAuthority }) {
          throw AgentError.configuration(
            """
            cannot join the datacenter: the servers at \(error.failures.map(\.server).joined(separator: ", ")) have \
            another CA than the join token names, so no secret was sent to them. The token is from another \
            datacenter, or from before this datacenter was recreated, or is more than ten rotations of the CA old: \
            create a new token with `consul operator join-token create`
            """)
        }
        var metadata: Logger.Metadata = ["error": "\(error)"]
        if error.hasReachedDatacenter { hasReachedDatacenter = true }
        // Without any address, as when a cloud's API fails, nothing is known about an existing datacenter.
        if let founding, !error.failures.isEmpty {
          guard let reason = obstacle(toFounding: founding, hasReachedDatacenter: hasReachedDatacenter) else {
            return nil
          }
          metadata["not_creating_a_datacenter_because"] = "\(reason)"
        }
        failures += 1
        logger.warning("cannot join the datacenter yet, will retry", metadata: metadata)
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
