package import Logging
import NIOCore
import NIOPosix
import ProconsulFileDescriptors
package import ProconsulMeshRules
package import ProconsulProxySpec
import ProconsulSystem
import Synchronization

/// # DataPlane
///
/// The built-in proxy of the mesh: a sidecar or gateway that does what a `ProxySnapshot` says, wherever that comes from.
///
///     DownstreamConnection ─┬─ TCPProxy ── Tunnel ───────────────────────────────────────────────┬─ Cluster
///                           └─ HTTP codec ── Exchange ── HTTPFilterChain ── UpstreamRequest ── pool ┘
///
/// This type owns the listening sockets and the threads. Each thread has a `Worker`, which does the rest.
/// `docs/internals/proxy.md` follows a connection and a request through it.
package final class MeshProxy: Sendable {
  package struct Settings: Sendable {
    package var workers = 1
    /// Where `/ready` and `/metrics` are served.
    package var adminAddresses: Set<ListenAddress> = []
    /// The local ports for which `/probe/PORT` is served.
    package var probedPorts: [Int] = []
    /// The Unix socket over which this proxy inherits listeners from its predecessor and passes them to its successor.
    package var handover: String?
    package var reserved = ReservedAddresses()
    /// How long connections may stay open after their listener has closed.
    package var drainTime = Duration.seconds(30)

    package init() {}
  }

  private struct State {
    var configuration: Configuration?
    var report = ProxyReport()
    var sockets: [ListenAddress: (socket: Socket, channel: any Channel)] = [:]
  }

  private let settings: Settings
  private let logger: Logger
  private let group: MultiThreadedEventLoopGroup
  private let workers: [WorkerHandle]
  private let shared: SharedState
  private let state = Mutex(State())
  private let replacement = AsyncStream.makeStream(of: Never.self)

  /// - Parameter fetchKeySet: downloads the keys of JWT providers.
  package init(_ settings: Settings, fetchKeySet: @escaping KeySetFetcher, logger: Logger) {
    DescriptorBudget.shared.open(logger: logger)
    let shared = SharedState(keySets: JWKSCache(fetch: fetchKeySet, logger: logger), probedPorts: settings.probedPorts)
    let drainTime = min(TimeAmount(settings.drainTime), .unlimited)
    self.settings = settings
    self.logger = logger
    self.shared = shared
    group = MultiThreadedEventLoopGroup(numberOfThreads: settings.workers)
    workers = group.makeIterator().map { loop in
      WorkerHandle(on: loop) { Worker(on: loop, shared: shared, drainTime: drainTime, logger: logger) }
    }
    for worker in workers {
      shared.register(worker)
      worker.startTicking()
    }
  }

  /// The parts of the last snapshot that are not in effect.
  package var report: ProxyReport { state.withLock { $0.report } }

  /// Whether the snapshot should soon be applied again, because certificate files are about to appear.
  package var awaitsFiles: Bool { state.withLock { $0.configuration?.awaitsFiles == true } }

  /// Puts a snapshot into effect without dropping connections. Applying the same one again rereads its files and retries
  /// ports that were taken. What cannot be enforced is closed and listed in `report`. Calls must not overlap.
  ///
  /// - Throws: if the snapshot is unusable, in which case the previous one stays in effect. The first call also throws if
  ///   a port other than those of `AuxiliaryListeners` cannot be bound.
  package func apply(_ snapshot: ProxySnapshot) async throws {
    let previous = state.withLock { $0.configuration }
    let configuration = try Configuration(
      snapshot, after: previous ?? Configuration(), adminAddresses: settings.adminAddresses, logger: logger)
    shared.keySets.update(snapshot.tokenProviders)
    if snapshot.tokenProviders != previous?.snapshot.tokenProviders { await shared.keySets.waitForInitialFetch() }

    var problems = Set(configuration.problems)
    var closed = Set(configuration.closed)
    // Set before the workers switch, so that `/ready` never succeeds while a part is closed.
    if !closed.isEmpty { shared.closedParts.store(closed.count, ordering: .relaxed) }
    for worker in workers {
      problems.formUnion(try await worker.run { $0.apply(configuration) }.get())
    }

    let isFirst = previous == nil
    let handover = isFirst ? settings.handover.map(Handover.init) : nil
    var inherited = handover?.inherit() ?? InheritedSockets()
    closed.formUnion(
      try await updateSockets(for: configuration, reusing: &inherited, mustBindAll: isFirst, problems: &problems))
    do {
      try handover?.offer(duplicateSockets) { [replacement] in replacement.continuation.finish() }
    } catch {
      problems.insert("listeners cannot be handed over: \(error)")
    }
    inherited.confirm()
    commit(configuration, problems: problems, closed: closed)
  }

  /// Puts new endpoints for some clusters of the snapshot in effect, and touches nothing else. Calls must not overlap with
  /// each other or with `apply`.
  package func updateEndpoints(of clusters: [ProxyCluster]) async throws {
    let updated = state.withLock { $0.configuration?.setEndpoints(of: clusters) ?? [] }
    for worker in workers { try await worker.run { $0.updateEndpoints(of: updated) }.get() }
  }

  /// Returns the calls that a denial in audit mode would block: those since the last call of this method, and those
  /// still open.
  package func takeAuditedCalls() async -> [AuditedCall] {
    let listeners = state.withLock { $0.configuration?.snapshot.listeners } ?? []
    if listeners.flatMap(\.allChains).contains(where: { $0.callers?.auditedService != nil }) {
      for worker in workers {
        try? await worker.run { for connection in $0.downstreams.values { connection.auditOpenCalls() } }.get()
      }
    }
    return shared.auditedCalls.withLock { exchange(&$0, with: AuditedCalls()) }.all
  }

  /// Returns when a successor has taken over the listeners, or the task is cancelled.
  package func waitUntilReplaced() async {
    for await _ in replacement.stream {}
  }

  /// Stops listening, then waits until all connections have ended or the drain time is over.
  package func stop() async {
    await closeSockets(except: [])
    let deadline = ContinuousClock.now + settings.drainTime
    var busy = workers
    while !busy.isEmpty, ContinuousClock.now < deadline {
      do { try await Task.sleep(for: .milliseconds(50)) } catch { break }
      for worker in busy {
        let isDrained = try? await worker.run { $0.drain() }.get()
        if isDrained != false { busy.removeAll { $0.loop === worker.loop } }
      }
    }
    shared.keySets.update([])
    state.withLock { $0.configuration }?.logFile?.flush()
  }

  /// Publishes the report, and logs what is new in it.
  private func commit(_ configuration: Configuration, problems: Set<String>, closed: Set<String>) {
    shared.closedParts.store(closed.count, ordering: .relaxed)
    let known = report
    state.withLock { state in
      state.configuration = configuration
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

  // MARK: Listening sockets

  /// - Parameter problems: receives the failures that leave no listener unreachable.
  /// - Returns: an error message for each other address that could not be bound.
  private func updateSockets(
    for configuration: Configuration, reusing inherited: inout InheritedSockets, mustBindAll: Bool,
    problems: inout Set<String>
  ) async throws -> [String] {
    var wanted = configuration.snapshot.listeners.map {
      (address: $0.listenAddress, mode: UInt32($0.socketMode, radix: 8))
    }
    // Last, so that `/ready` is reachable only once all listeners are.
    wanted += configuration.adminAddresses.map { (address: $0, mode: nil) }
    await closeSockets(except: Set(wanted.map(\.address)))
    let redirected = Set(configuration.snapshot.listeners.filter(\.isRedirected).map(\.listenAddress))
    var failures: [String] = []
    for (address, mode) in wanted where state.withLock({ $0.sockets[address] == nil }) {
      do {
        if settings.reserved.contains(address) { throw ProxyError("\(address): reserved for the agent") }
        if redirected.contains(address), !SystemInterface.isLinux {
          throw ProxyError("\(address): transparent proxying needs Linux; list the upstreams instead")
        }
        let socket = try inherited.take(address) ?? address.bind(mode: mode)
        try await listen(on: socket, at: address)
      } catch {
        let failure = "cannot listen on \(error)"
        if configuration.auxiliaryAddresses.contains(address) {
          problems.insert(failure)
          continue
        }
        // The proxy of a dual-stack agent may run in a container without IPv6.
        if case .tcp("::1", let port) = address, wanted.contains(where: { $0.address == .tcp("127.0.0.1", port) }) {
          problems.insert(failure)
          continue
        }
        if mustBindAll { throw ProxyError(failure) }
        failures.append(failure)
      }
    }
    return failures
  }

  private func listen(on socket: Socket, at address: ListenAddress) async throws {
    let channel = try await ServerBootstrap(group: group)
      .serverChannelInitializer(ConnectionGate.install(for: .clients))
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelOption(.recvAllocator, value: SocketBuffers.receiveAllocator)
      .childChannelOption(.maxMessagesPerRead, value: 1)
      .childChannelOption(.writeBufferWaterMark, value: SocketBuffers.writeWaterMark)
      .childChannelInitializer { [workers] channel in
        channel.eventLoop.makeCompletedFuture {
          if case .tcp = address { try channel.syncOptions?.setOption(.tcpOption(.tcp_nodelay), value: 1) }
          try workers.first { $0.loop === channel.eventLoop }?.worker.accept(channel, at: address)
        }
      }
      .withBoundSocket(socket.descriptor).get()
    // NIO uses a backlog of 128 for a socket that is already bound.
    try? socket.listen(backlog: ConnectionGate.backlog)
    state.withLock { $0.sockets[address] = (socket, channel) }
    logger.info("listening", metadata: ["address": "\(address)"])
  }

  private func closeSockets(except kept: Set<ListenAddress>) async {
    let channels = state.withLock { state in
      let unwanted = state.sockets.keys.filter { !kept.contains($0) }
      return unwanted.compactMap { state.sockets.removeValue(forKey: $0)?.channel }
    }
    for channel in channels { try? await channel.close() }
  }

  @Sendable private func duplicateSockets() -> [String: Socket] {
    state.withLock { $0.sockets.reduce(into: [:]) { $0[$1.key.description] = $1.value.socket.duplicate() } }
  }
}
