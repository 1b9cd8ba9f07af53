import Logging
import Model
import NIOCore
import NIOEmbedded
@testable import ProconsulACL
import ProconsulAuthorization
@testable import ProconsulBaseSubjects
import ProconsulSubjectAPI
import ProconsulSubjectTestSupport
import Synchronization

@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Real time in nanoseconds, for clients and checkers.
final class VirtualClock: Sendable {
  private let time = Atomic<UInt64>(0)
  var now: UInt64 { time.load(ordering: .relaxed) }
  func set(_ now: UInt64) { time.store(now, ordering: .relaxed) }
}

/// The parts of a simulated server besides its replica, created at each start: the production state store, command applier,
/// leader duties and blocking queries, on an event loop in virtual time.
final class SimulatedNode: SimulatedMachine, LocalReplica, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  struct Proposal {
    var command: [UInt8]
    var completion: ProposalCompletion
  }

  let id: ServerID
  let store: StateStore
  let loop = EmbeddedEventLoop()
  let leadership: ProconsulServer.Leadership
  var lease: LeaderLease? { leadership.lease }
  /// The term in which it became leader last.
  private(set) var leaderTerm: Term = 0
  let leaderTasks: LeaderTasks
  /// The member table of this server's agent; nil without gossip.
  let members: MemberTable?
  private let memberReconciler: MemberReconciler?
  private(set) var consensus: SimulatedConsensus?
  private(set) var lastIndex: LogIndex = 0
  /// The index of the last snapshot that came with the history of keys.
  private(set) var inheritedAt: LogIndex = 0
  private var attachedAt: LogIndex = 0
  private let historyFile: AttachmentFile?
  let wallClock: SimulatedWallClock
  let access: (any AuthorizerResolver)?
  let catchUp: CatchUp
  var answersStaleReads = false
  var fences = WriteFences()
  private(set) lazy var subscriptions = LocalSubscriptions(self, group: loop)
  /// Commands proposed by the duties.
  private(set) var proposals: [Proposal] = []
  private let applier: CommandApplier
  private let clock: VirtualClock
  private let local: ServerClock
  private let oversight: Oversight
  private var watches: [String: PendingWatch] = [:]
  /// The clients' blocking queries by number.
  private var followers: [Int: Follower] = [:]
  private var followerCount = 0
  /// The state has changed since the watches were last checked.
  private var hasChanged = true

  /// A blocking query that waits.
  private struct PendingWatch {
    /// The last seen ModifyIndex; nil for a missing key.
    var seen: UInt64?
    /// The index of the state when it started waiting.
    var generation: UInt64
    var query: BlockingQuery<KVGet>
  }

  /// A client's waiting query, with the client's last result from any server.
  private struct Follower {
    var key: String
    var index: UInt64
    var seen: UInt64?
    var generation: UInt64
    var query: BlockingQuery<KVGet>
  }

  /// - Parameter member: this server as a gossip member; nil without gossip.
  init(
    _ id: ServerID, member: ClusterMember?, plan: DatacenterSimulation.Plan, clock: VirtualClock, local: ServerClock,
    wallClock: SimulatedWallClock, oversight: Oversight
  ) {
    self.wallClock = wallClock
    self.id = id
    self.clock = clock
    self.local = local
    self.oversight = oversight
    let now: @Sendable () -> UInt64 = { local.now(clock) }
    store = StateStore(now: now)
    let leadership = ProconsulServer.Leadership(now: now)
    self.leadership = leadership
    let log = LeaderProposals(logger: Self.quiet)
    var settings = ServerNode.Settings(
      datacenter: "dc1", member: member ?? ClusterMember(name: id, address: "127.0.0.1", port: 8301, tags: [:]),
      logger: Self.quiet)
    if plan.hasZones { settings.autopilot.redundancyZoneTag = DatacenterSimulation.zoneTag }
    settings.hasTenancy = plan.hasNamespaces
    if plan.hasTenants { settings.accessControl = AccessControlSettings(nodeName: id) }
    let catchUp = CatchUp(on: loop)
    self.catchUp = catchUp
    access = settings.accessControl.map { [store] settings in
      let deadline: @Sendable () -> NIODeadline = { .uptimeNanoseconds(now()) }
      let own = TokenResolver(settings, datacenter: "dc1", clock: deadline, now: { wallClock.timestamp }) {
        store.current
      }
      return CatchUpTokenResolver(own, or: own, catchUp, clock: deadline) { !leadership.isLeading }
    }
    let leaderTasks = LeaderTasks(
      settings: settings, store: store, proposals: log, loop: loop, now: now, wallClock: { wallClock.timestamp },
      holdsLease: { leadership.isLeading })
    self.leaderTasks = leaderTasks
    members = member.map { _ in MemberTable(datacenter: "dc1", now: now) }
    if let member, let members {
      members.put(member)
      memberReconciler = MemberReconciler(
        settings: settings, lease: RaftSettings.scaled(multiplier: plan.raftMultiplier).leaderLeaseTimeout,
        store: store,
        members: members, loop: loop,
        now: { Timestamp(unixNanoseconds: Int64(clamping: now())) },
        newIdentity: { HistoryIdentity(createdAt: .unset, random: now()) }, propose: { log.propose($0) })
    } else {
      memberReconciler = nil
    }
    historyFile = Subjects.snapshotAttachment.map {
      AttachmentFile($0, dataDirectory: "/data", disk: oversight.historyDisk(of: id), logger: Self.quiet)
    }
    var subjectSettings = Components()
    HistorySettings(rules: ChangeReader.rules).add(to: &subjectSettings)
    let tasks = ServerTasks(ServerTaskContext(store: store, settings: subjectSettings, attachment: historyFile))
    applier = CommandApplier(store: store, tasks: tasks, logger: Self.quiet, stop: { fatalError($0) }) { batch in
      oversight.ended(batch.destroyedSessions, at: clock.now)
      leaderTasks.applied(batch)
    }
    // The clock of the loop is that of the simulation.
    loop.advanceTime(to: .uptimeNanoseconds(now()))
    log.start { [weak self] command, completion in
      do throws(CommandError) {
        let bytes = try LoggableCommand(command).bytes
        self?.proposals.append(Proposal(command: bytes, completion: completion))
      } catch {
        completion(.failure(.unusableEntry(error.description)))
      }
    }
  }

  private static let quiet = Logger(label: "simulation", factory: { _ in SwiftLogNoOpLogHandler() })

  // MARK: The state machine

  func apply(_ entries: ArraySlice<LogEntry>, results: inout [any Sendable]) {
    for entry in entries { oversight.checker.applies(entry) }
    applier.apply(entries, results: &results)
    lastIndex = entries.last?.index ?? lastIndex
    hasChanged = true
  }

  func snapshot() throws -> any StateSnapshotWriter { try applier.snapshot() }

  func restore(from reader: any SnapshotReader, prepared: (any PreparedState)?) throws {
    try applier.restore(from: reader, prepared: prepared)
    lastIndex = reader.metadata.index
    if attachedAt == lastIndex { inheritedAt = lastIndex }
    hasChanged = true
    if store.current.bytes != oversight.state(at: lastIndex, term: reader.metadata.term) {
      oversight.checker.report("\(id): the snapshot at \(lastIndex) differs from the committed state")
    }
  }

  var appliedIndex: UInt64 { lastIndex }
  var isLeader: Bool { leadership.isLeading }

  func toSend(_ request: InstallSnapshotRequest, _ content: any SnapshotContent, to id: ServerID)
    -> (request: InstallSnapshotRequest, content: any SnapshotContent)
  {
    // Without gossip, nothing else tells of the other server's release.
    var receiver = SimulatedPool.member(id, id: id, number: 0)
    receiver.tags["build"] = Release.build
    let members = MemberTable(datacenter: "dc1")
    members.put(receiver)
    return AttachmentTransfer(historyFile, members: members).toSend(request, content, to: id, at: id)
  }

  func toStore(_ request: RaftRequest, _ content: (any SnapshotContent)?)
    -> (request: RaftRequest, content: (any SnapshotContent)?)
  {
    guard case .installSnapshot(let install) = request else { return (request, content) }
    if install.attachmentSize > 0 { attachedAt = install.lastLogIndex }
    return AttachmentTransfer(historyFile, members: MemberTable(datacenter: "dc1")).toStore(request, content)
  }

  func address(of server: ServerID) -> ServerAddress? { members?.server(id: server)?.rpcAddress }

  func isElsewhere(_ sender: RaftHeader) -> Bool { members?.isElsewhere(sender) ?? false }

  func leadershipChanged(_ change: LeadershipChange) {
    switch change {
    case .gained(let term):
      leaderTerm = term
      answersStaleReads = true
      oversight.tookOver(term: term, at: clock.now)
      leaderTasks.startLeading()
      memberReconciler?.startLeading()
      leadership.acquired(term: term)
    case .lost:
      leadership.lost()
      memberReconciler?.stopLeading()
      leaderTasks.stopLeading()
    }
  }

  // MARK: Driving

  /// The current time on this server's clock.
  var now: UInt64 { local.now(clock) }

  /// Advances the time of the loop.
  func advance() { loop.advanceTime(to: .uptimeNanoseconds(now)) }

  /// Starts the leader's duties.
  ///
  /// - Parameter losesMemberChanges: drops the member updates.
  func start(_ consensus: SimulatedConsensus, losesMemberChanges: Bool) {
    self.consensus = consensus
    if !losesMemberChanges { memberReconciler?.start(consensus) }
  }

  func takeProposals() -> [Proposal] {
    defer { proposals = [] }
    return proposals
  }

  // MARK: Watches

  /// Watches a key until this server stops.
  ///
  /// - Parameters:
  ///   - index: of the answer before.
  ///   - seen: the ModifyIndex in that response; nil for a missing key.
  func watch(_ key: String, from index: UInt64 = 1, seen: UInt64? = nil) {
    let query = BlockingQuery(KVGet(key: key), in: .default, store: store, minIndex: index, on: loop) {
      [weak self] result in
      guard let self, case .success(let answer) = result else { return }
      watches[key] = nil
      oversight.watchesAnswered += 1
      // Not within the response handler: the state may change again before the next check.
      loop.execute { self.watch(key, from: answer.index, seen: answer.value?.value.modifyIndex) }
    }
    watches[key] = PendingWatch(seen: seen, generation: store.current.generation, query: query)
    query.start(timeout: .hours(24))
  }

  /// Waits for a change of a key for a client.
  ///
  /// - Parameters:
  ///   - index: the index of the client's previous response, from any server.
  ///   - seen: the ModifyIndex in that response; nil for a missing key.
  ///   - missesChanges: makes the query miss changes.
  func follow(
    _ key: String, from index: UInt64, seen: UInt64?, missesChanges: Bool = false,
    answer: @escaping @Sendable (Result<Answer<Row<KVEntry>?>, ServerError>) -> Void
  ) {
    followerCount += 1
    let number = followerCount
    let query = BlockingQuery(
      KVGet(key: key), in: .default, store: store, minIndex: missesChanges ? .max : index, on: loop
    ) {
      [weak self] result in
      guard let self else { return answer(result) }
      followers[number] = nil
      guard oversight.isCommitted(store.current) else { return answer(.failure(.noLeader)) }
      oversight.watchesAnswered += 1
      if case .success(let found) = result { oversight.tells(found.index) }
      answer(result)
    }
    followers[number] = Follower(
      key: key, index: index, seen: seen, generation: store.current.generation, query: query)
    query.start(timeout: .seconds(8))
  }

  /// Checks that every waiting query has seen the latest value of its key. (Other changes of the table do not wake a query for
  /// a missing key.)
  func checkWatches() {
    guard hasChanged else { return }
    hasChanged = false
    loop.run()
    let state = store.current
    func checkGeneration(_ generation: UInt64, of key: String) {
      if generation == state.generation { return }
      oversight.checker.report("\(id): a query for \(key) misses a restore of the whole state")
    }
    for (key, watch) in watches {
      checkGeneration(watch.generation, of: key)
      let now = state.kvEntry(key).value?.value.modifyIndex
      if now != watch.seen {
        oversight.checker.report(
          "\(id): a query misses a change: it has seen \(key) at \(watch.seen ?? 0), which is at \(now ?? 0)")
      }
    }
    // Indexes of a lost restore are unrelated to those returned to clients.
    let isCommitted = oversight.isCommitted(state)
    for follower in followers.values {
      checkGeneration(follower.generation, of: follower.key)
      let now = state.kvEntry(follower.key).value?.value.modifyIndex
      // This server may lag behind the client's previous one.
      let isNew = now.map { max($0, state.restoredAt) > follower.index } ?? (lastIndex >= follower.index)
      if now != follower.seen, isNew, isCommitted {
        oversight.checker.report(
          "\(id): a client's query misses a change: it has seen \(follower.key) at \(follower.seen ?? 0) and waits from "
            + "\(follower.index), but it is at \(now ?? 0)")
      }
    }
  }
}

extension ServerClock {
  func now(_ clock: VirtualClock) -> UInt64 { local(MonotonicInstant(nanoseconds: clock.now)).nanoseconds }
}

extension StateSnapshot {
  /// The encoded state.
  var bytes: [UInt8] {
    var bytes: [UInt8] = []
    try? write { bytes += $0 }
    return bytes
  }
}
