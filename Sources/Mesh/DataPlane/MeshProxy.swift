import Glibc
import Logging
import NIOCore
import NIOPosix
import ProconsulFileDescriptors
import ProconsulProxySpec
import Synchronization

/// # Proxy
///
/// The built-in proxy of the mesh: a sidecar or gateway that does what a `ProxySnapshot` says. It does not know where snapshots
/// come from.
///
///     socket ── Visit (chain, TLS, intentions) ─┬─ Tunnel ────────────────────────────────┬── Cluster ── instance
///                                               └─ HTTP/1, HTTP/2 ── Exchange ── Attempt ── Pool ┘
///
/// `Rules` and `Balancing` decide without sockets or clocks. Each `Worker` runs the rest on its own event loop.
package final class MeshProxy: Sendable {
  package struct Settings: Sendable {
    package var workers = 1
    /// Where `/ready` and `/metrics` are answered.
    package var administration: Set<Place> = []
    /// The Unix socket over which listeners pass from a running proxy to this one, and later to the next; nil for none.
    package var handover: String?
    package var reserved = ReservedPlaces()
    /// How long connections may go on after their listener has closed.
    package var drainTime = Duration.seconds(30)

    package init() {}
  }

  private struct State {
    var configuration: Configuration?
    var report = ProxyReport()
    var sockets: [Place: (descriptor: CInt, channel: any Channel)] = [:]
  }

  private let settings: Settings
  private let logger: Logger
  private let group: MultiThreadedEventLoopGroup
  private let workers: [Worker]
  private let keys: JWKSCache
  private let observers = Observers()
  private let state = Mutex(State())
  private let replacement = AsyncStream.makeStream(of: Never.self)

  /// - Parameter fetchKeySet: fetches the keys of JWT providers.
  package init(_ settings: Settings, fetchKeySet: @escaping KeySetFetcher, logger: Logger) {
    self.settings = settings
    self.logger = logger
    keys = JWKSCache(fetch: fetchKeySet, logger: logger)
    DescriptorBudget.shared.open(logger: logger)
    group = MultiThreadedEventLoopGroup(numberOfThreads: settings.workers)
    let drainTime = min(TimeAmount(settings.drainTime), .unlimited)
    workers = group.makeIterator().map { [keys, observers] in
      Worker(on: $0, observers, keys, drainTime: drainTime, logger)
    }
    observers.workers.withLock { [workers] in $0 = workers }
    for worker in workers {
      worker.loop.scheduleRepeatedTask(initialDelay: Worker.tickInterval, delay: Worker.tickInterval) { _ in
        worker.tick()
      }
    }
  }

  /// Puts a snapshot into effect without dropping a connection. Applying the same one again reads its files anew, and tries
  /// ports that were taken. What cannot be enforced is closed, and `report` names it. Calls must not overlap.
  ///
  /// - Throws: for a snapshot that must not be used: the former one stays. The first also fails for a port that cannot be had.
  package func apply(_ snapshot: ProxySnapshot) async throws {
    let former = state.withLock { $0.configuration }
    let new = try Configuration(
      snapshot, after: former ?? Configuration(), administration: settings.administration, logger)
    keys.update(snapshot.tokenProviders)
    if snapshot.tokenProviders != former?.snapshot.tokenProviders { await keys.waitForInitialFetch() }
    var problems = Set(new.problems)
    var closed = Set(new.closed)
    // `/ready` must not be green for a moment in between.
    if !closed.isEmpty { observers.closedParts.store(closed.count, ordering: .relaxed) }
    for worker in workers { problems.formUnion(try await worker.loop.submit { worker.apply(new) }.get()) }

    let handover = former == nil ? settings.handover.map(Handover.init) : nil
    var legacy = handover?.inherit() ?? Handover.Legacy()
    // `/ready` comes last.
    let wanted =
      new.snapshot.listeners.map { ($0.place, mode_t($0.socketMode, radix: 8)) } + new.administration.map { ($0, nil) }
    await close(except: Set(wanted.map(\.0)))
    for (place, mode) in wanted where state.withLock({ $0.sockets[place] == nil }) {
      do {
        if settings.reserved.contains(place) { throw ProxyError("\(place): reserved for the agent") }
        try await listen(on: legacy.sockets.removeValue(forKey: place.description) ?? place.bind(mode: mode), at: place)
      } catch {
        if former == nil { throw ProxyError("cannot listen on \(error)") }
        closed.insert("cannot listen on \(error)")
      }
    }
    do {
      try handover?.offer(duplicateSockets) { [replacement] in replacement.continuation.finish() }
    } catch {
      problems.insert("listeners cannot be handed over: \(error)")
    }
    legacy.confirm()

    observers.closedParts.store(closed.count, ordering: .relaxed)
    let known = report
    state.withLock { [problems, closed] state in
      state.configuration = new
      state.report.problems = problems.sorted()
      state.report.closed = closed.sorted()
    }
    for problem in problems.subtracting(known.problems).sorted() {
      logger.warning("part of the configuration has no effect", metadata: ["reason": "\(problem)"])
    }
    for part in closed.subtracting(known.closed).sorted() {
      logger.error("a part of the proxy is closed, because it cannot be enforced", metadata: ["reason": "\(part)"])
    }
  }

  /// What is not in effect of the last snapshot.
  package var report: ProxyReport { state.withLock { $0.report } }

  /// Returns when a successor has taken the listeners, or the task is cancelled.
  package func waitUntilReplaced() async { for await _ in replacement.stream {} }

  /// Stops listening, and waits until what is under way has ended or the time to drain is over.
  package func stop() async {
    await close(except: [])
    let deadline = ContinuousClock.now + settings.drainTime
    var busy = workers
    while !busy.isEmpty, ContinuousClock.now < deadline, (try? await Task.sleep(for: .milliseconds(50))) != nil {
      for worker in busy where (try? await worker.loop.submit { worker.drain() }.get()) != false {
        busy.removeAll { $0 === worker }
      }
    }
    keys.update([])
    state.withLock { $0.configuration }?.logFile?.flush()
  }

  private func listen(on descriptor: CInt, at place: Place) async throws {
    let channel = try await ServerBootstrap(group: group)
      .serverChannelInitializer(ConnectionGate.install(for: .clients))
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator.ofProxy)
      .childChannelOption(.maxMessagesPerRead, value: 1)
      .childChannelOption(.writeBufferWaterMark, value: .ofProxy)
      .childChannelOption(.socketOption(.so_keepalive), value: 1)
      .childChannelInitializer { [workers] channel in
        channel.eventLoop.makeCompletedFuture {
          if case .tcp = place { try channel.syncOptions?.setOption(.tcpOption(.tcp_nodelay), value: 1) }
          for worker in workers where worker.loop === channel.eventLoop {
            try Visit(channel, at: place, worker).begin()
          }
        }
      }
      .withBoundSocket(descriptor).get()
    // NIO listens on a socket that it is given with a backlog of 128.
    Glibc.listen(descriptor, 4096)
    state.withLock { $0.sockets[place] = (descriptor, channel) }
    logger.info("listening", metadata: ["address": "\(place)"])
  }

  private func close(except kept: Set<Place>) async {
    let closed = state.withLock { state in
      state.sockets.keys.filter { !kept.contains($0) }.compactMap { state.sockets.removeValue(forKey: $0)?.channel }
    }
    for channel in closed { try? await channel.close() }
  }

  @Sendable private func duplicateSockets() -> [String: CInt] {
    state.withLock { $0.sockets.reduce(into: [:]) { $0[$1.key.description] = dup($1.value.descriptor) } }
  }
}

package struct ProxyError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }

  /// Of the system call that has just failed.
  static func system(_ subject: String) -> ProxyError {
    ProxyError("\(subject): \(String(cString: strerror(errno)).lowercased())")
  }
}
