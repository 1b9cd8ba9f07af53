import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulTelemetry
import Synchronization

/// The rates to which operators have slowed tokens and addresses. They are entries of the system metadata, which every server
/// can store, so that a throttle never keeps one from joining or from being downgraded.
enum ThrottleSubject: Subject {
  static let queries: [any ReadQuery.Type] = [ThrottleList.self]
  static let writes: [any WriteRequest.Type] = [ThrottleApply.self]
  static var endpoints: [Endpoint] { ThrottleEndpoints.all }

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] { [ThrottleUpdates(server)] }
}

extension Throttle {
  static let keyPrefix = "proconsul-throttle/"
}

extension StateSnapshot {
  var throttles: QueryResult<[Throttle]> {
    systemMetadata(prefix: Throttle.keyPrefix).map { entries in
      entries.compactMap { entry in
        try? Throttle(from: Dynamic(json: Array(entry.value.value.revealed.utf8)), DecodingContext(.api))
      }
    }
  }
}

/// Hands the stored throttles to the server that enforces them.
private final class ThrottleUpdates: ServerTask {
  private let store: StateStore
  private let throttles: Throttles
  private let seen = Mutex<(generation: UInt64, index: UInt64)>((0, 0))

  init(_ server: ServerTaskContext) {
    store = server.store
    throttles = server.throttles
  }

  func applied(through index: UInt64) {
    seen.withLock { seen in
      let state = store.current
      let version = (state.generation, state.systemMetadataIndex)
      if version == seen { return }
      seen = version
      throttles.replace(by: state.throttles.value)
    }
  }

  func recordMetrics(in registry: MetricsRegistry) { registry.gauge("throttle.count").set(Double(throttles.all.count)) }
}
