package import Model
import NIOCore
import ProconsulKernel
import Synchronization

/// How coordinate updates are batched (`consul.coordinate`).
package struct CoordinateBatching: Sendable, Equatable {
  /// How long updates are collected.
  package var period = GoDuration.seconds(5)
  /// Coordinates per command.
  package var batchSize = 128
  /// Commands per period. Further updates are dropped; the nodes will send new ones.
  package var batchLimit = 5

  package init() {}

  /// Nodes per period. The settings are arbitrary, so the product may overflow.
  var capacity: Int {
    let (product, overflow) = max(batchSize, 1).multipliedReportingOverflow(by: max(batchLimit, 1))
    return overflow ? .max : product
  }
}

/// Received coordinates that are not committed yet: the latest of each node.
final class CoordinateUpdates: LeaderTask {
  private struct State {
    var pending: [Key: NodeCoordinate] = [:]
    var order: [Key] = []
    var task: Scheduled<Void>?
  }

  private struct Key: Hashable {
    let node: String
    let segment: String
  }

  private let settings: CoordinateBatching
  private let loop: any EventLoop
  private let propose: @Sendable (Command) -> Void
  private let state = Mutex(State())

  init(_ settings: CoordinateBatching, loop: any EventLoop, propose: @escaping @Sendable (Command) -> Void) {
    self.settings = settings
    self.loop = loop
    self.propose = propose
  }

  func add(_ coordinate: NodeCoordinate) {
    let key = Key(node: coordinate.node, segment: coordinate.segment)
    state.withLock { state in
      if state.pending[key] == nil {
        guard state.order.count < settings.capacity else { return }
        state.order.append(key)
      }
      state.pending[key] = coordinate
      if state.task == nil {
        let period = TimeAmount.nanoseconds(max(settings.period.nanoseconds, 0))
        state.task = loop.scheduleTask(in: period) { [weak self] in self?.flush() }
      }
    }
  }

  func startLeading() {}

  /// Discards all updates: the nodes will send new ones to the next leader.
  func stopLeading() {
    state.withLock { state in
      state.task?.cancel()
      state = State()
    }
  }

  private func flush() {
    let updates = state.withLock { state in
      defer { state = State() }
      return state.order.compactMap { state.pending[$0] }
    }
    var rest = updates[...]
    let size = max(settings.batchSize, 1)
    while !rest.isEmpty {
      propose(Command(CoordinateBatch(Array(rest.prefix(size)))))
      rest = rest.dropFirst(size)
    }
  }
}
