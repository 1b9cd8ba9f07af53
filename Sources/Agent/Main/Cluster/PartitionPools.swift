import ProconsulSystem
import Logging
import NIOPosix
import Basics
import ProconsulGossip
import ProconsulKernel
import Model
import ProconsulServer
import ProconsulStore
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// A server's membership in the gossip pools of all non-default partitions. The pools share the port of the LAN pool,
/// but each has its own label and key, so agents in different partitions never learn of each other.
final class PartitionPools: Sendable {
  private struct Running {
    let id: String
    let pool: GossipPool
  }

  /// The pause between attempts to join the other servers, while any of them is missing from a pool.
  private static let retryPause = Duration.seconds(1)
  /// Smaller datacenter sizes are not announced, because agents use their shortest intervals up to this size anyway.
  private static let smallestAnnouncedSize = 128

  private let setup: GossipSetup
  private let members: MemberTable
  private let running = Mutex<[Scope: Running]>([:])
  private let task = Mutex<Task<Void, Never>?>(nil)
  /// The datacenter size that was last announced to the pools in `MemberTable.sizeTag`.
  private let announcedSize = Mutex(0)
  private let logger = LogOutput.logger("agent.gossip")

  init(_ setup: GossipSetup, members: MemberTable) {
    self.setup = setup
    self.members = members
  }

  var all: [GossipPool] { running.withLock { $0.values.map(\.pool) } }

  subscript(scope: Scope) -> GossipPool? { running.withLock { $0[scope]?.pool } }

  /// Keeps one pool for each partition in the state, until `stop` is called.
  func follow(_ store: StateStore, beside host: GossipPool?) {
    guard let host else { return }
    let (changes, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    members.observeServers { signal.yield() }
    signal.yield()
    let following = Task {
      var watch: StateWatch?
      var retry: Task<Void, Never>?
      var failures = 0
      for await _ in changes {
        let state = store.current
        if let watch { store.cancel(watch) }
        watch = store.register([.partitions], seen: state) { _ in signal.yield() }
        if watch == nil { signal.yield() }
        let isOpen = await open(
          state.tables.partitionRecords.rows.values.map(\.value).filter(\.hasGossip), beside: host)
        let hasMet = await meetServers()
        failures = isOpen && hasMet ? 0 : failures + 1
        retry?.cancel()
        guard failures > 0 else { continue }
        retry = Task { [pause = Backoff(from: Self.retryPause, upTo: .seconds(30)).delay(after: failures)] in
          if (try? await Task.sleep(for: pause)) != nil { signal.yield() }
        }
      }
      retry?.cancel()
      if let watch { store.cancel(watch) }
    }
    task.withLock { $0 = following }
  }

  func stop() async {
    let following = task.withLock { $0.take() }
    following?.cancel()
    // Stopping the pools ends any joins that the task is waiting for.
    for pool in all { await pool.stop() }
    await following?.value
    for pool in all { await pool.stop() }
  }

  /// - Returns: whether all pools are open.
  private func open(_ partitions: [Partition], beside host: GossipPool) async -> Bool {
    let wanted = Dictionary(uniqueKeysWithValues: partitions.map { ($0.scope, $0.id) })
    for (scope, old) in running.withLock({ $0 }) where wanted[scope] != old.id {
      running.withLock { $0[scope] = nil }
      await old.pool.stop()
      members.removePartition(scope)
      if let path = setup.snapshotPath(ofPartition: scope) { await Agent.offLoops { SmallFile.remove(path) } }
    }
    var isComplete = true
    for partition in partitions where self[partition.scope] == nil && !Task.isCancelled {
      do {
        let pool = try await start(partition, beside: host)
        running.withLock { $0[partition.scope] = Running(id: partition.id, pool: pool) }
        announce(to: [pool])
      } catch {
        logger.error(
          "cannot start the gossip pool of a partition",
          metadata: ["partition": "\(partition.name)", "error": "\(error)"])
        isComplete = false
      }
    }
    for partition in partitions {
      if let keyring = try? GossipKeyring(keys: PartitionKey.decodeAll(partition.gossipKeys)) {
        self[partition.scope]?.setKeyring(keyring)
      }
    }
    return isComplete
  }

  private func start(_ partition: Partition, beside host: GossipPool) async throws -> GossipPool {
    let scope = partition.scope
    var options = try setup.pool(ofPartition: scope, key: PartitionKey.decode(partition.gossipKey.revealed) ?? [])
    options.host = host
    options.network = "partitions"
    options.settings.tags = members.tags(options.settings.tags)

    var logger = logger
    logger[metadataKey: "partition"] = "\(partition.name)"
    return try await GossipPool.start(options, group: MultiThreadedEventLoopGroup.singleton, logger: logger) {
      [members, weak self] event in
      switch event {
      case .joined(let member), .left(let member), .failed(let member), .updated(let member),
        .statusChanged(let member):
        members.change(.changed(ClusterMember(member)), inPartition: scope)
      case .reaped(let member): members.change(.forgotten(ClusterMember(member)), inPartition: scope)
      case .userEvent, .flapped, .query, .nameLost, .copy: break
      }
      self?.announceSizeIfChanged()
    }
  }

  /// Announces the size of the datacenter. Without it, an agent in a small partition would call the servers as often as
  /// an agent in a small datacenter. The size is rounded up to two significant bits, because every change is gossiped
  /// to all agents.
  private func announceSizeIfChanged() {
    let exact = members.datacenterSize
    let shift = max(0, Int.bitWidth - exact.leadingZeroBitCount - 2)
    let size = exact < Self.smallestAnnouncedSize ? 0 : (((exact - 1) >> shift) + 1) << shift
    checkInvariant(size == 0 || size >= exact, "the announced size is rounded up")
    if announcedSize.withLock({ exchange(&$0, with: size) }) != size { announce() }
  }

  /// Brings this server's tags up to date, by default in all pools.
  func announce(to pools: [GossipPool]? = nil) {
    let size = announcedSize.withLock { $0 }
    for pool in pools ?? all {
      var tags = members.tags(pool.settings.tags)
      if size > 0 { tags[MemberTable.sizeTag] = String(size) }
      // If the tag does not fit, agents use the size of their own pool.
      try? pool.setTags(tags)
    }
  }

  /// Joins each pool to the other servers of the LAN pool.
  ///
  /// - Returns: whether every pool has all of those servers.
  private func meetServers() async -> Bool {
    let others = members.servers.filter { $0.status == .alive }.compactMap { members.member(named: $0.name) }
    return await withTaskGroup(of: Bool.self) { joins in
      for pool in all {
        let known = Set(pool.members.filter { $0.status == .alive }.map(\.name))
        let missing = others.filter { !known.contains($0.name) }.map { HostAndPort.join($0.address, $0.port) }
        if !missing.isEmpty { joins.addTask { await pool.join(missing).failures.isEmpty } }
      }
      return await joins.reduce(true) { $0 && $1 }
    }
  }
}
