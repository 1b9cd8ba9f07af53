import NIOCore
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// Runs the server tasks of all subjects.
final class ServerTasks: Sendable {
  private let store: StateStore
  private let tasks: [any ServerTask]
  /// Held during a reload and during a restore, because new settings would be lost when the old state is replaced.
  private let reconfiguration = Mutex(())

  init(_ context: ServerTaskContext) {
    store = context.store
    tasks = Subjects.all.flatMap { $0.serverTasks(context) }
  }

  func start(on loop: any EventLoop) {
    for task in tasks { task.start(on: loop) }
  }

  func stop() {
    for task in tasks { task.stop() }
  }

  func reload(_ settings: Components) {
    reconfiguration.withLock { _ in
      for task in tasks { task.reload(settings) }
    }
  }

  func applied(through index: UInt64) {
    for task in tasks { task.applied(through: index) }
  }

  func snapshotWritten() {
    for task in tasks { task.snapshotWritten() }
  }

  /// Replaces the state with a snapshot's state, including the data that the tasks add to it.
  func replaceState(with state: RestoredState, snapshotIndex index: UInt64) {
    reconfiguration.withLock { _ in
      let complete = state.adding { tables in
        for task in tasks { task.restore(into: &tables, snapshotIndex: index) }
      }
      store.replace(with: complete)
    }
    applied(through: index)
  }

  func recordMetrics(in registry: MetricsRegistry) {
    for task in tasks { task.recordMetrics(in: registry) }
  }
}
