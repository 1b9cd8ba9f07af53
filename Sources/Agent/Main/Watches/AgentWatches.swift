import ConsulClient
import Logging
import Model
import ProconsulAgentConfiguration
import Synchronization

/// The configured watches. Each one polls a view of the cluster through the agent's own API with blocking queries, and calls
/// its handler on changes.
final class AgentWatches: Sendable {
  private struct State {
    var client: ConsulClient?
    /// By definition text, so that equal definitions share a watch.
    var running: [String: Task<Void, Never>] = [:]
  }

  private let state = Mutex(State())
  private let logger: Logger

  init(logger: Logger) { self.logger = logger }

  /// Starts and stops watches to match the configuration. Unchanged watches keep running, so that a reload does not call their
  /// handlers again.
  ///
  /// - Throws: `AgentError.configuration` for an invalid definition. Nothing changes then.
  func follow(_ configuration: RuntimeConfiguration) throws(AgentError) { try following(configuration)() }

  /// The same in two steps: validates the definitions and returns a closure that applies them.
  func following(_ configuration: RuntimeConfiguration) throws(AgentError) -> @Sendable () -> Void {
    let wanted = try Self.definitions(configuration)
    let client = try client(configuration, isNeeded: !wanted.isEmpty)
    return { [self, wanted] in run(wanted, client) }
  }

  /// By their text.
  static func definitions(_ configuration: RuntimeConfiguration) throws(AgentError) -> [String: WatchDefinition] {
    var wanted: [String: WatchDefinition] = [:]
    for (index, watch) in configuration.watches.enumerated() {
      do {
        wanted[Dynamic.object(watch.members).json] = try WatchDefinition(watch)
      } catch {
        throw .configuration("watches[\(index)]: \(error)")
      }
    }
    return wanted
  }

  /// The definitions of the running watches.
  var running: [String] { state.withLock { $0.running.keys.sorted() } }

  private func run(_ wanted: [String: WatchDefinition], _ client: ConsulClient?) {
    state.withLock { state in
      state.client = client
      for (text, task) in state.running where wanted[text] == nil {
        task.cancel()
        state.running[text] = nil
      }
      guard let client else { return }
      for (text, definition) in wanted where state.running[text] == nil {
        state.running[text] = start(definition, client)
      }
    }
  }

  private func client(_ configuration: RuntimeConfiguration, isNeeded: Bool) throws(AgentError) -> ConsulClient? {
    let present = state.withLock { $0.client }
    guard isNeeded else { return present }
    // A client keeps its initial certificates, but the agent's may have been renewed.
    if let present, !present.configuration.address.isSecure { return present }
    let access = try configuration.localAccess(for: .watches)
    do throws(ClientError) {
      return try ConsulClient(access)
    } catch {
      throw .configuration("\(error)")
    }
  }

  /// A watch without a token sends none, so the API uses the current default token.
  private func start(_ definition: WatchDefinition, _ client: ConsulClient) -> Task<Void, Never> {
    let watch = definition.watch
    let handler = definition.handler
    let name = definition.name
    return Task { [weak self, logger] in
      do {
        try await watch.follow(
          through: { self?.state.withLock { $0.client } ?? client },
          onFailure: { error, pause in
            logger.error(
              "Watch errored",
              metadata: ["watch": "\(name)", "error": "\(error)", "retry": "\(pause.components.seconds)s"])
          },
          onUpdate: { update in
            if let errorMessage = await handler.call(update) {
              logger.error(
                "Failed to invoke watch handler", metadata: ["watch": "\(name)", "error": "\(errorMessage)"])
            }
            try Task.checkCancellation()
          })
      } catch {
        // Reached only when the watch is cancelled.
      }
    }
  }

  /// Stops all watches and running handlers.
  func stop() async {
    let (tasks, client) = state.withLock { state in
      defer { state = State() }
      return (Array(state.running.values), state.client)
    }
    for task in tasks { task.cancel() }
    for task in tasks { await task.value }
    await client?.shutdown()
  }
}

/// A configured watch with its handler.
struct WatchDefinition: Sendable {
  let watch: Watch
  let handler: WatchHandler
  /// The name in logs.
  let name: String

  /// Fields that define the handler.
  private static let handlerMembers: Set<String> = ["handler", "handler_type", "args", "http_handler_config"]

  init(_ definition: DynamicMap) throws {
    watch = try Watch(parameters: definition.members, exempt: Self.handlerMembers)
    handler = try WatchHandler(definition)
    name = definition["type"]?.string ?? ""
  }
}
