public import ConsulClient
public import Logging
public import Model
public import ServiceLifecycle

/// Keeps an instance registered while the program runs: registers it, passes its TTL check, registers it again at an agent that
/// has lost it, and deregisters it at the end. Put it last in a `ServiceGroup`, so that it leaves before the server stops.
public struct ServiceRegistration: Service {
  private let client: ConsulClient
  private let definition: Consul.ServiceDefinition
  private let checkID: String
  private let ttl: Duration
  private let logger: Logger
  private let health: @Sendable () async throws -> Consul.CheckStatus

  /// - Parameters:
  ///   - client: of the agent on this machine.
  ///   - definition: the instance; the TTL check is added to its own.
  ///   - ttl: how soon a program that hangs or was killed turns critical.
  ///   - removeAfter: how long the agent keeps a critical instance.
  ///   - logger: gets a warning when the agent does not answer.
  ///   - health: asked three times per `ttl`. An error is critical, and becomes the output of the check.
  public init(
    _ client: ConsulClient, _ definition: Consul.ServiceDefinition, ttl: Duration = .seconds(15),
    removeAfter: Duration = .seconds(600), logger: Logger = Logger(label: "consul"),
    health: @escaping @Sendable () async throws -> Consul.CheckStatus = { .passing }
  ) {
    var definition = definition
    var check = Consul.Check.ttl(ttl)
    if definition.id.isEmpty { definition.id = definition.name }
    check.checkID = "service:\(definition.id):ttl"
    check.name = "Heartbeat"
    check.options.deregisterCriticalServiceAfter = GoDuration(removeAfter)
    definition.checks.append(check)
    self.client = client
    self.definition = definition
    checkID = check.checkID
    self.ttl = ttl
    self.logger = logger
    self.health = health
  }

  /// - Throws: `ClientError` if the agent refuses the first registration. If the agent is unreachable, this retries.
  public func run() async throws {
    try await cancelWhenGracefulShutdown { try await keepRegistered() }
    // In a task of its own, since this one may be cancelled.
    await Task {
      var request = APIRequest("PUT", "/v1/agent/service/deregister/" + definition.id)
      request.timeout = .seconds(5)
      do { try await client.perform(request, orStatus: 404) } catch { warn("failed to deregister the service", error) }
    }.value
  }

  private func keepRegistered() async throws {
    var isRegistered = false
    var wasRegistered = false
    while !Task.isCancelled {
      do {
        if !isRegistered { try await client.agent.register(definition) }
        isRegistered = true
        wasRegistered = true
        let (status, output) = await currentHealth()
        try await client.agent.update(check: checkID, to: status, output: output)
      } catch {
        if Task.isCancelled { return }
        guard wasRegistered || (error as? ClientError)?.isTemporary == true else { throw error }
        warn("failed to keep the service registered, will retry", error)
        isRegistered = false
      }
      try? await Task.sleep(for: isRegistered ? ttl / 3 : .seconds(1))
    }
  }

  private func currentHealth() async -> (Consul.CheckStatus, String) {
    do { return (min(try await health(), .critical), "") } catch { return (.critical, "\(error)") }
  }

  private func warn(_ message: Logger.Message, _ error: any Error) {
    logger.warning(message, metadata: ["service": "\(definition.id)", "error": "\(error)"])
  }
}
