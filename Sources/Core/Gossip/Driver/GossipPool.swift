package import Logging
package import Model
package import NIOCore
import NIOPosix
import ProconsulFileDescriptors
import Synchronization

/// One node's membership in one pool, over real sockets. All methods may be called from any thread and never block.
package final class GossipPool: Sendable {
  /// Options for starting a pool.
  package struct Options: Sendable {
    package var settings: GossipSettings
    /// The UDP and TCP address to listen on; port 0 picks a free port.
    package var bind: NodeAddress
    /// The label of the pool's metrics.
    package var network = "lan"
    /// The file with known peers; nil: none.
    package var snapshotPath: String?
    /// Persists changed keys (base64, the primary key first), on a thread that may write files. Returns an error, or nil. The
    /// key operation is answered afterwards.
    package var persistKeys: (@Sendable ([String]) -> String?)?
    /// Why nodes may not join; nil: they may. Called for every new or changed node.
    package var refusal: @Sendable ([Member]) -> String? = { _ in nil }
    /// Nil: all members are reached at their addresses.
    package var tunnel: (any GossipTunnel)?
    /// The pool whose sockets and threads this one uses instead of its own. Their packets differ in `settings.label`.
    package var host: GossipPool?

    package init(_ settings: GossipSettings, bind: NodeAddress) {
      self.settings = settings
      self.bind = bind
    }
  }

  package let settings: GossipSettings
  let loop: any EventLoop
  let reactor: NIOLoopBoundBox<GossipReactor?>
  private let files: GossipFiles
  private let published: SharedState

  /// State published for other threads.
  private final class SharedState: Sendable {
    /// Members are as the core has them. Readers are rare and do the sorting, which would take the loop too long in a large pool.
    let members = Mutex<[String: SerfCore.Entry]>([:])
    let status = Mutex(GossipReactor.Status())
  }

  // MARK: Lifecycle

  /// Binds the sockets and starts. Rejoins the peers in the snapshot file, but no others.
  ///
  /// - Parameters:
  ///   - group: one of its loops runs the pool.
  ///   - listener: receives all events in order on that loop: it must not block.
  /// - Throws: `cannotBind`, `metaTooLarge`, `file`.
  package static func start(
    _ options: Options, group: any EventLoopGroup, logger: Logger,
    listener: @escaping @Sendable (GossipEvent) -> Void
  ) async throws(GossipError) -> GossipPool {
    let files = GossipFiles(
      snapshotPath: options.snapshotPath, persistKeys: options.persistKeys, logger: logger, beside: options.host?.files)
    do throws(GossipError) {
      let snapshot = try files.loadSnapshot(rejoinsAfterLeave: options.settings.rejoinsAfterLeave)
      let pool = GossipPool(options.settings, loop: options.host?.loop ?? group.next(), files: files)
      try await pool.open(options, snapshot, logger, listener)
      return pool
    } catch {
      await files.close()
      throw error
    }
  }

  private init(_ settings: GossipSettings, loop: any EventLoop, files: GossipFiles) {
    self.settings = settings
    self.loop = loop
    self.files = files
    published = SharedState()
    reactor = NIOLoopBoundBox.makeEmptyBox(valueType: GossipReactor.self, eventLoop: loop)
  }

  private func open(
    _ options: Options, _ snapshot: SerfSnapshot?, _ logger: Logger,
    _ listener: @escaping @Sendable (GossipEvent) -> Void
  ) async throws(GossipError) {
    let seed = UInt64.random(in: 0...(.max))
    let core = SerfCore(options.settings, seed: seed, snapshot: snapshot, refusal: options.refusal)
    let loop = loop
    let files = files
    let published = published
    let box = reactor
    let bind = options.bind
    let starting = loop.flatSubmit { () -> EventLoopFuture<Void> in
      let reactor = GossipReactor(
        core, network: options.network, loop: loop, logger: logger, files: files, tunnel: options.tunnel,
        publish: { status, members in
          if let members { published.members.withLock { $0 = members } }
          published.status.withLock { $0 = status }
        }, listener: listener)
      box.value = reactor
      if let host = options.host {
        return loop.makeCompletedFuture {
          guard let host = host.reactor.value else { throw GossipError.notRunning }
          try reactor.start(beside: host)
        }
      }
      return Self.bind(reactor, bind, on: loop).flatMapThrowing { datagrams, server in
        guard let reactor = box.value else { throw GossipError.notRunning }
        try reactor.start(datagrams: datagrams, server: server)
      }
    }
    do {
      try await starting.get()
    } catch {
      await stop()
      throw error as? GossipError ?? .cannotBind(address: "\(bind)", reason: "\(error)")
    }
  }

  private static func bind(
    _ reactor: GossipReactor, _ address: NodeAddress, on loop: any EventLoop
  ) -> EventLoopFuture<(any Channel, any Channel)> {
    guard let socketAddress = address.socketAddress() else {
      return loop.makeFailedFuture(GossipError.invalidAddress)
    }
    let bound = NIOLoopBound(reactor, eventLoop: loop)
    let failure = { @Sendable (error: any Error) -> any Error in
      GossipError.cannotBind(
        address: "\(address)",
        reason: (error as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "\(error)")
    }
    let server = ServerBootstrap(group: loop, childGroup: loop)
      .serverChannelOption(.backlog, value: Int32(GossipReactor.servedStreamsMax))
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer(ConnectionGate.install(for: .agents))
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(GossipStreamHandler(on: loop) { bound.value.serve(channel) })
        }
      }
      .bind(to: socketAddress)
    return server.flatMap { server -> EventLoopFuture<(any Channel, any Channel)> in
      // The system may have picked the port; both sockets use the same one.
      DatagramBootstrap(group: loop)
        .channelOption(.socketOption(.so_rcvbuf), value: receiveBufferBytes)
        .channelOption(.datagramVectorReadMessageCount, value: datagramsPerRead)
        .channelOption(
          .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: datagramsPerRead * datagramBytesMax)
        )
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(GossipDatagramHandler(bound.value))
          }
        }
        .bind(to: server.localAddress ?? socketAddress)
        .map { ($0, server) }
        .flatMapErrorThrowing { error in
          server.close(promise: nil)
          throw error
        }
    }
    .flatMapErrorThrowing { throw failure($0) }
  }

  private static let receiveBufferBytes = 2 << 20
  private static let datagramBytesMax = 65536
  private static let datagramsPerRead = 4

  /// Stops without notifying the other members, which then detect a failure. Call `leave` first to leave the pool.
  package func stop() async {
    let box = reactor
    try? await loop.flatSubmit { () -> EventLoopFuture<Void> in
      box.value?.stop() ?? box.eventLoop.makeSucceededVoidFuture()
    }.get()
    await files.close()
  }

  // MARK: Reading

  /// All known members, including failed and left ones, sorted by name.
  package var members: [Member] {
    published.members.withLock { $0 }.values.map(\.member).sorted { bytewiseLess($0.name, $1.name) }
  }

  package var memberCount: Int { published.members.withLock { $0.count } }

  package var statistics: GossipStatistics { published.status.withLock { $0.statistics } }

  /// This node's network coordinate; nil if coordinates are disabled.
  package var coordinate: Coordinate? { published.status.withLock { $0.coordinate } }

  /// Who has last tried to join with a key that this node lacks. Nothing about that caller is verified.
  package var lastCallerWithOtherKey: IPAddress? { published.status.withLock { $0.lastCallerWithOtherKey } }

  /// The address of the last node that has claimed this node's name.
  package var lastNamesake: NodeAddress? { published.status.withLock { $0.lastNamesake } }

  package var keyring: GossipKeyring { published.status.withLock { $0.keyring } }

  /// The known coordinates of all members.
  package func coordinates() async -> [String: Coordinate] {
    let box = reactor
    let found = try? await loop.submit { () -> [String: Coordinate] in
      guard let core = box.value?.core else { return [:] }
      var all = core.coordinates
      if let own = core.ownCoordinate { all[core.settings.name] = own }
      return all
    }.get()
    return found ?? [:]
  }

  /// The statistics in `consul info`.
  package var statisticsTable: [(name: String, value: String)] {
    let members = published.members.withLock { $0 }
    let statistics = statistics
    func count(_ status: MemberStatus) -> String { String(members.values.count { $0.member.status == status }) }
    return [
      ("coordinate_resets", String(statistics.coordinateResets)), ("encrypted", String(statistics.isEncrypted)),
      ("event_queue", String(statistics.eventQueue)), ("event_time", String(statistics.eventTime)),
      ("failed", count(.failed)), ("health_score", String(statistics.healthScore)),
      ("intent_queue", String(statistics.intentQueue)), ("left", count(.left)),
      ("member_time", String(statistics.memberTime)), ("members", String(members.count)),
      ("query_queue", String(statistics.queryQueue)), ("query_time", String(statistics.queryTime)),
    ]
  }

  // MARK: Joining and leaving

  /// Joins the pool through all of these addresses (`host`, `host:port`; names are resolved).
  ///
  /// - Parameter ignoresOldEvents: user events from before are not delivered.
  package func join(_ addresses: [String], ignoresOldEvents: Bool = true) async -> JoinResult {
    var result = JoinResult()
    var resolved: [GossipRecipient] = []
    // All names are looked up at once, so that silent name servers delay the join only once.
    let lookups = addresses.map { text in
      Task { [port = settings.advertised.port] () -> Result<[GossipRecipient], JoinResult.Failure> in
        // Its credentials must reach neither a name server nor the log.
        if let provider = JoinAddress.cloudProvider(in: text) {
          let error = GossipError.unresolvable(host: provider, reason: "cloud auto-join works only in retry_join")
          return .failure(.init(address: provider, error: error))
        }
        let address = JoinAddress(text, defaultPort: port)
        do throws(GossipError) {
          return .success(try await address.resolve().map { GossipRecipient(name: address.node, address: $0) })
        } catch {
          return .failure(.init(address: text, error: error))
        }
      }
    }
    for lookup in lookups {
      switch await lookup.value {
      case .success(let all): resolved += all
      case .failure(let failure): result.failures.append(failure)
      }
    }
    guard !resolved.isEmpty else { return result }
    let box = reactor
    let targets = resolved
    do {
      let (joined, failures) = try await loop.flatSubmit {
        box.value?.join(targets, ignoresOldEvents: ignoresOldEvents)
          ?? box.eventLoop.makeFailedFuture(GossipError.notRunning)
      }.get()
      result.joinedCount = joined
      result.failures += failures.map { .init(address: "\($0.0)", error: $0.1) }
    } catch {
      result.failures += targets.map { .init(address: "\($0.address)", error: .notRunning) }
    }
    return result
  }

  /// Leaves the pool and waits until the leave has spread. Call `stop` afterwards.
  package func leave() async {
    let box = reactor
    try? await loop.flatSubmit { box.value?.leave() ?? box.eventLoop.makeSucceededVoidFuture() }.get()
  }

  /// Marks a failed member as left.
  ///
  /// - Parameter prune: remove it immediately.
  package func forceLeave(_ name: String, prune: Bool = false) { enqueue { $0.forceLeave(name, prune: prune) } }

  /// Replaces the keys of this node alone.
  package func setKeyring(_ keyring: GossipKeyring) { enqueue { $0.setKeyring(keyring) } }

  /// Changes `GossipSettings.verifiesIncoming` and `verifiesOutgoing` of this node.
  package func setVerification(incoming: Bool, outgoing: Bool) {
    enqueue { $0.setVerification(incoming: incoming, outgoing: outgoing) }
  }

  /// Broadcasts new tags of this node.
  ///
  /// - Throws: `metaTooLarge`.
  package func setTags(_ tags: [String: String]) throws(GossipError) {
    _ = try SerfCore.meta(tags)
    enqueue { $0.setTags(tags) }
  }

  // MARK: Events and queries

  /// Broadcasts a user event to all members, including this one.
  ///
  /// - Throws: `eventTooLarge`.
  package func fire(_ name: String, payload: [UInt8], coalesces: Bool = false) throws(GossipError) {
    let event = UserEventMessage(
      time: statistics.eventTime, name: name, payload: Bytes(payload), coalesces: coalesces)
    try SerfCore.check(event, limit: settings.userEventSizeMaximum)
    enqueue { $0.fire(name, payload, coalesces: coalesces) }
  }

  /// Sends a query to all members. Responses arrive on the pool's loop; `finished` is the last outcome.
  ///
  /// - Throws: `queryTooLarge`, `notRunning`.
  package func query(
    _ name: String, payload: [UInt8], options: QueryOptions = QueryOptions(),
    outcome: @escaping @Sendable (QueryOutcome) -> Void
  ) async throws(GossipError) {
    try await perform { (reactor) throws(GossipError) in try reactor.query(name, payload, options, outcome) }
  }

  /// Responds once to a received query.
  ///
  /// - Throws: `queryFinished`, `responseTooLarge`, `notRunning`.
  package func respond(to query: ReceivedQuery, payload: [UInt8]) async throws(GossipError) {
    try await perform { (reactor) throws(GossipError) in try reactor.respond(query.key, payload) }
  }

  /// Changes or lists the keys of all members.
  ///
  /// - Parameter relayFactor: number of members that relay each response: 0 … 5.
  /// - Throws: `notRunning`.
  package func keys(_ operation: KeyOperation, relayFactor: UInt8 = 0) async throws(GossipError) -> KeyOperationResult {
    let box = reactor
    do {
      return try await loop.flatSubmit { () -> EventLoopFuture<KeyOperationResult> in
        guard let reactor = box.value else { return box.eventLoop.makeFailedFuture(GossipError.notRunning) }
        do throws(GossipError) {
          return try reactor.keys(operation, relayFactor: relayFactor)
        } catch {
          return box.eventLoop.makeFailedFuture(error)
        }
      }.get()
    } catch {
      throw error as? GossipError ?? .notRunning
    }
  }

  // MARK: Helpers

  private func enqueue(_ body: @escaping @Sendable (GossipReactor) -> Void) {
    let box = reactor
    loop.execute { if let reactor = box.value { body(reactor) } }
  }

  private func perform(_ body: @escaping @Sendable (GossipReactor) throws(GossipError) -> Void)
    async throws(GossipError)
  {
    let box = reactor
    do {
      try await loop.submit {
        guard let reactor = box.value else { throw GossipError.notRunning }
        try body(reactor)
      }.get()
    } catch {
      throw error as? GossipError ?? .notRunning
    }
  }
}

extension JoinResult.Failure: CustomStringConvertible {
  /// In the words of Consul.
  package var description: String {
    if case .unresolvable = error { return "Failed to resolve \(address): \(error)" }
    return "Failed to join \(address): \(error)"
  }
}
