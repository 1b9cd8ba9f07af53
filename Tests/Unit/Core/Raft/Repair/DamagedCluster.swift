import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

/// Three simulated servers on a sound network, for tests that choose each fault.
struct DamagedCluster {
  typealias Server = SimulatedServer<RecordingMachine>

  var cluster: SimulatedCluster<RecordingMachine>
  let leader: Server
  let a: Server
  let b: Server
  private(set) var written: [[UInt8]] = []

  init(seed: UInt64 = 1, snapshots: SnapshotPolicy = SnapshotPolicy()) throws {
    var layout = SimulatedCluster<RecordingMachine>.Layout()
    layout.spares = 0
    layout.snapshots = snapshots
    let checker = SafetyChecker()
    cluster = SimulatedCluster(seed: seed, layout: layout, checker: checker) { _, _, _ in
      RecordingMachine(observer: checker)
    }
    // So that a follower's entries come from the disk.
    for server in cluster.servers { server.limits.cacheBytesMax = 0 }
    try cluster.startAll()
    while !cluster.servers.allSatisfy({ $0.machine.lastIndex >= 2 }) { try cluster.advance() }
    let first = try #require(cluster.leaders.first)
    let followers = cluster.servers.filter { $0 !== first }
    leader = first
    a = followers[0]
    b = followers[1]
    for server in cluster.servers { server.hasBeenDamaged = true }
  }

  /// Returns once the write is acknowledged.
  mutating func write(_ text: String) throws {
    let command = Array(text.utf8)
    let server = try #require(cluster.leaders.first)
    let answer = Answer()
    server.propose([command], now: cluster.now) { result in answer.index.withLock { $0 = try? result.get().index } }
    cluster.route(server)
    try wait("\(text) is acknowledged") { _ in answer.index.withLock { $0 != nil } }
    written.append(command)
  }

  private final class Answer: Sendable {
    let index = Mutex<LogIndex?>(nil)
  }

  mutating func wait(_ what: String, until condition: (Self) -> Bool) throws {
    let deadline = cluster.now + 90_000_000_000
    while !condition(self) {
      guard cluster.now < deadline else { throw cluster.violation("waited in vain until \(what): \(cluster.summary)") }
      try cluster.advance()
    }
  }

  mutating func run(seconds: UInt64) throws {
    let end = cluster.now + seconds * 1_000_000_000
    while cluster.now < end { try cluster.advance() }
  }

  mutating func start(_ servers: Server...) throws {
    for (position, server) in cluster.servers.enumerated() where servers.contains(where: { $0 === server }) {
      try cluster.start(position)
    }
  }

  mutating func expectNoLeader() throws {
    let before = cluster.checker.state.withLock { $0.leaders }
    try run(seconds: 20)
    #expect(cluster.checker.state.withLock { $0.leaders } == before)
  }

  /// Waits until all running servers have all writes, vote, and know of no damage.
  mutating func expectHealing() throws {
    try wait("the servers have healed") { this in
      !this.cluster.leaders.isEmpty
        && this.cluster.running.allSatisfy { $0.machine.commands == this.written && $0.replica?.isSound == true }
    }
  }
}

extension SimulatedDisk {
  var paths: [String] { state.withLock { $0.names.keys.sorted() } }

  func delete(_ path: String) { state.withLock { $0.delete("/data/raft" + path) } }

  /// The record whose data is this text.
  private func record(of text: String) throws -> (path: String, bytes: Range<Int>) {
    for segment in try Salvage.segments(in: "/data/raft/log", on: self) {
      let content = content(of: segment.path) ?? []
      for record in segment.records
      where content[record.offset + LogRecord.headerBytes..<record.offset + record.length].elementsEqual(text.utf8) {
        return (segment.path, record.offset..<record.offset + record.length)
      }
    }
    throw Violation(seed: 0, step: 0, what: "the log lacks \(text)")
  }

  func flipBit(in text: String) throws {
    let (path, bytes) = try record(of: text)
    flip(bit: 1, at: bytes.upperBound - 1, of: path)
  }

  /// From this record to the end of its segment.
  func zero(from text: String) throws {
    let (path, bytes) = try record(of: text)
    let content = content(of: path) ?? []
    setContent(content.indices.map { $0 < bytes.lowerBound ? content[$0] : 0 }, of: path)
  }
}
