import Model
package import NIOCore
package import ProconsulKernel
import Synchronization

/// The health of services on a client agent: one event stream for each service and token, instead of one blocking query for each
/// reader (`use_streaming_backend`).
package final class HealthStreams: EventStreams {
  private struct State {
    var isOver = false
    var standbyCheck: Scheduled<Void>?
  }

  /// How long the agent waits before it tries streaming again, after a server turned out not to support it.
  private static let refusalTime = TimeAmount.minutes(1)
  package static let usualStandbyDelay = TimeAmount.seconds(10)...(.seconds(60))

  let datacenter: String
  let servers: ServerList
  let connections: StreamConnections
  let rows: RowPool
  let events: EventDecoder
  let loop: any EventLoop
  let open = Atomic(0)
  private let standbyDelay: ClosedRange<TimeAmount>
  private let isRefused = Atomic(false)
  private let state = Mutex(State())

  /// - Parameter standbyDelay: the time until a connection to a second server is opened. Agents that start together
  ///   must not all connect at the same moment.
  package init(
    _ backend: ClusterBackend, events: EventDecoder = EventDecoder(),
    standbyDelay: ClosedRange<TimeAmount> = usualStandbyDelay
  ) {
    datacenter = backend.datacenter
    servers = backend.servers
    connections = backend.streams
    rows = backend.replies.rows
    loop = backend.client.anyLoop
    self.events = events
    self.standbyDelay = standbyDelay
  }

  package var isSupported: Bool { !isRefused.load(ordering: .relaxed) }
  package var openCount: Int { open.load(ordering: .relaxed) }

  package func stream(of service: StreamedService, _ options: QueryOptions, notBefore index: UInt64) -> any EventStream
  {
    ServiceSubscription(service, options, notBefore: index, self)
  }

  func refused() {
    if isRefused.exchange(true, ordering: .relaxed) { return }
    loop.scheduleTask(in: Self.refusalTime) { [weak self] () -> Void in self?.isRefused.store(false, ordering: .relaxed)
    }
  }

  /// Keeps a connection to a second server while there are streams. Otherwise, when a server fails, all its agents
  /// would have to complete a handshake with another server before they learn of any change.
  func keepStandby() {
    state.withLock { state in
      guard state.standbyCheck == nil, !state.isOver else { return }
      let delay = Int64.random(
        in: standbyDelay.lowerBound.nanoseconds...standbyDelay.upperBound.nanoseconds)
      state.standbyCheck = loop.scheduleTask(in: .nanoseconds(delay)) { [weak self] () -> Void in
        self?.checkStandby()
      }
    }
  }

  private func checkStandby() {
    state.withLock { $0.standbyCheck = nil }
    guard openCount > 0 else { return }
    keepStandby()
    // Consul's servers close a connection that is pinged while it has no call.
    guard !servers.includesConsul else { return }
    let addresses = servers.addresses
    let unconnected = addresses.filter { !connections.isOpen(to: $0) }
    if addresses.count - unconnected.count < 2, let address = unconnected.randomElement() {
      connections.prepare(address)
    }
  }

  /// A server with an open connection, other than the failed server.
  func standby(besides failed: String) -> String? {
    servers.addresses.first { $0 != failed && connections.isOpen(to: $0) }
  }

  package func shutdown() {
    let check = state.withLock { state in
      state.isOver = true
      return state.standbyCheck.take()
    }
    check?.cancel()
    connections.shutdown()
  }
}
