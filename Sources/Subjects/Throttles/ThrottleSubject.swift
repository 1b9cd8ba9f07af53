import Logging
import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulTelemetry
import Synchronization

/// The request rates to which operators have limited tokens and addresses. Throttles are system metadata entries, which
/// every server can store, so a throttle never prevents a server from joining or from being downgraded.
enum ThrottleSubject: Subject {
  static let queries: [any ReadQuery.Type] = [ThrottleList.self]
  static let writes: [any WriteRequest.Type] = [ThrottleApply.self]
  static var endpoints: [Endpoint] { ThrottleEndpoints.all }

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] { [ThrottleUpdates(server)] }
}

extension Throttle {
  static let keyPrefix = "proconsul-throttle/"

  /// Returns nil if this release cannot enforce the stored throttle.
  fileprivate init?(stored entry: SystemMetadataEntry) {
    try? self.init(from: Dynamic(json: Array(entry.value.revealed.utf8)), DecodingContext(.api))
    guard target != nil, rate > 0 else { return nil }
  }
}

extension StateSnapshot {
  var throttles: QueryResult<[Throttle]> {
    systemMetadata(prefix: Throttle.keyPrefix).map { $0.compactMap { Throttle(stored: $0.value) } }
  }
}

/// Hands the stored throttles to the server that enforces them.
private final class ThrottleUpdates: ServerTask {
  private let store: StateStore
  private let throttles: ThrottleEnforcer
  private let logger: Logger
  private let seen = Mutex<(generation: UInt64, index: UInt64)>((0, 0))

  init(_ server: ServerTaskContext) {
    store = server.store
    throttles = server.throttles
    logger = server.logger
  }

  func applied(through index: UInt64) {
    seen.withLock { seen in
      let state = store.current
      let version = (state.generation, state.systemMetadataIndex)
      if version == seen { return }
      seen = version
      throttles.replace(by: state.throttles.value)
      for entry in state.systemMetadata(prefix: Throttle.keyPrefix).value where Throttle(stored: entry.value) == nil {
        logger.error("a stored throttle cannot be read, and is not enforced", metadata: ["key": "\(entry.value.key)"])
      }
    }
  }

  func recordMetrics(in registry: MetricsRegistry) { registry.gauge("throttle.count").set(Double(throttles.all.count)) }
}
