import NIOCore
import NIOEmbedded

@testable import ProconsulKernel

/// A client agent with the production cache, between `CacheReader`s and `AgentConnections`.
///
/// The cache has two sources of chance that no seed determines, and the agent hides both. The cache wakes its reads in
/// any order, so nothing that a read causes draws a random number. It also adds jitter to waits, so the agent's clock
/// advances in ticks that are longer than the jitter.
final class CachingAgent: SimulatedClient, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  static let tick = TimeAmount.milliseconds(100)

  let number: Int
  let onlyReads = true
  let loop = EmbeddedEventLoop()
  unowned let simulation: DatacenterSimulation
  var figures = CacheFigures()
  /// The time of the last tick.
  private(set) var now = NIODeadline.uptimeNanoseconds(0)
  private(set) lazy var connections = AgentConnections(self)
  private(set) lazy var outages = OutageMonitor(self)
  private(set) lazy var cache = AgentCache(
    backend: connections, streams: connections, lastGood: outages, isRemote: { _ in true },
    time: { [unowned self] in Int(now.uptimeNanoseconds / 1_000_000_000) })
  private var readers: [CacheReader] = []

  init(number: Int, _ simulation: DatacenterSimulation) {
    self.number = number
    self.simulation = simulation
  }

  private var turns: TurnQueue { cache.context.turns.queue(of: loop) }

  var fingerprint: [UInt64] { readers.map(\.fingerprint) }

  func addReader(number: Int, _ kind: CacheReader.Kind, _ tenant: Tenant) -> CacheReader {
    let reader = CacheReader(number: number, kind, tenant, self)
    readers.append(reader)
    return reader
  }

  func turn(_ simulation: DatacenterSimulation) {
    now = now + Self.tick
    loop.advanceTime(to: now)
    // A busy agent: the reads that this tick wakes have to wait for the next turn.
    if now.uptimeNanoseconds.isMultiple(of: 3 * UInt64(Self.tick.nanoseconds)) { turns.add {} }
    connections.tick()
    outages.tick()
    run()
    simulation.later(UInt64(Self.tick.nanoseconds)) { [self] in turn(simulation) }
  }

  /// Lets the cache finish its work, including what waits in a `TurnQueue`, and sends the calls that it has made.
  func run() {
    loop.run()
    // Begins a new turn. A turn that fills up would delay whichever reads happen to be woken last.
    turns.add {}
    loop.advanceTime(by: .microseconds(20))
    connections.sendCalls()
  }

  /// Performs an action of the agent after a delay in nanoseconds.
  func later(_ delay: UInt64, _ action: @escaping () -> Void) {
    simulation.later(delay) { [self] in
      action()
      run()
    }
  }

  func stop() {
    for reader in readers { reader.cancel() }
    cache.shutdown()
    loop.run()
  }
}

/// What the cache did in a simulation.
struct CacheFigures: Sendable, CustomStringConvertible {
  var hits = 0
  var misses = 0
  /// The results that streams and blocking queries have brought in the background.
  var refreshes = 0
  var lastGoodAnswers = 0

  static func += (sum: inout CacheFigures, figures: CacheFigures) {
    sum.hits += figures.hits
    sum.misses += figures.misses
    sum.refreshes += figures.refreshes
    sum.lastGoodAnswers += figures.lastGoodAnswers
  }

  var description: String {
    "\(hits) cache hits, \(misses) misses, \(refreshes) refreshes, \(lastGoodAnswers) last good answers"
  }
}
