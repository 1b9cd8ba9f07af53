import Basics
package import Logging
import NIOCore
import ProconsulSystem
import Synchronization

/// The file descriptor budget of this process, shared by files, sockets, pipes and event loops.
///
/// Clients could exhaust any limit by connecting, so the last descriptors are reserved (`ConnectionGate`): half of them for
/// connections from other agents, the rest for what the agent itself opens: the Raft log, RPCs to other servers, checks.
package final class DescriptorBudget: Sendable {
  /// The budget of this process.
  package static let shared = DescriptorBudget()

  private struct State {
    /// The limit with which the process was started.
    var initial: DescriptorLimit?
    var logger: Logger?
    /// When the current shortage was last logged, and when a listener last had to wait.
    /// Nil while no shortage was logged.
    var throttle: LogThrottle?
    var lastShortage = NIODeadline.uptimeNanoseconds(0)
  }

  private let state = Mutex(State())
  /// An open file to duplicate as a probe: the system assigns the lowest free number.
  private let sample = AtomicLazyReference<OpenFile>()
  /// Descriptors from these numbers up are not available to clients, and to other agents.
  private let agentStart = Atomic<CInt>(.max)
  private let ownStart = Atomic<CInt>(.max)
  /// A shortage was logged, but not yet its end.
  private let isLogged = Atomic<Bool>(false)

  /// How often a continuing shortage is logged, and how long none must have occurred before it counts as over: while clients
  /// come and go, listeners pause and resume many times a second.
  private static let logInterval = Duration.seconds(60)
  private static let recoveryTime = TimeAmount.seconds(5)

  /// Raises the limit of this process as far as allowed and useful, and reserves the last descriptors.
  ///
  /// - Parameter logger: logs when descriptors run out.
  /// - Returns: the limit at process start and the one in force; nil if the system does not report it.
  @discardableResult
  package func open(logger: Logger) -> (initial: DescriptorLimit, current: DescriptorLimit)? {
    guard let found = DescriptorLimit.current else { return nil }
    let initial = state.withLock { state in
      state.logger = logger
      if state.initial == nil { state.initial = found }
      return state.initial ?? found
    }
    let wanted = found.raised
    let current = wanted == found || wanted.apply() ? wanted : found
    let reserve = Self.reserve(of: current.soft)
    setReserve(from: CInt(clamping: current.soft - reserve), own: CInt(clamping: current.soft - reserve / 2))
    return (initial, current)
  }

  /// - Parameters:
  ///   - number: Descriptors from this number up are not available to clients.
  ///   - own: From this number up, not to other agents either.
  func setReserve(from number: CInt, own: CInt) {
    if sample.load() == nil, let file = (try? OpenFile("/dev/null", .read)) ?? (try? OpenFile("/", .read)) {
      _ = sample.storeIfNil(file)
    }
    ownStart.store(own, ordering: .relaxed)
    agentStart.store(number, ordering: .releasing)
  }

  /// The number of descriptors to reserve out of `limit`: some for files and RPCs, and enough for an event loop group created
  /// on first use. A library that cannot create one aborts the process.
  static func reserve(of limit: UInt64, cores: Int = HostMachine.usableProcessors) -> UInt64 {
    min(limit / 2, min(max(limit / 16, 8), 64) + UInt64(cores * descriptorsPerLoop))
  }

  /// epoll, its timerfd and its eventfd.
  private static let descriptorsPerLoop = 3

  /// The limit for child processes, if it is not the one in force: programs that use `select` cannot handle descriptors above
  /// 1,023.
  var childLimit: DescriptorLimit? {
    guard let initial = state.withLock({ $0.initial }), initial != DescriptorLimit.current else { return nil }
    return initial
  }

  /// Whether only descriptors reserved from these peers are left.
  func isScarce(for peers: ConnectionGate.Peers) -> Bool {
    guard let sample = sample.load() else { return false }
    guard let lowest = sample.lowestFreeDescriptor() else { return true }
    return switch peers {
    case .clients: lowest >= agentStart.load(ordering: .acquiring)
    case .agents: lowest >= ownStart.load(ordering: .acquiring)
    }
  }

  /// Logs, at most once per `logInterval`, that a listener is waiting.
  func logShortage(at address: String, _ reason: String) {
    let now = NIODeadline.now()
    let logger = state.withLock { state -> Logger? in
      state.lastShortage = now
      if state.throttle == nil { state.throttle = LogThrottle(burst: 1, interval: Self.logInterval) }
      return state.throttle?.admit(now: now.uptimeNanoseconds) == nil ? nil : state.logger
    }
    isLogged.store(true, ordering: .relaxed)
    logger?.error(
      "accept error: \(reason); pausing new connections until others close",
      metadata: ["address": "\(address)", "limit": "\(DescriptorLimit.current?.soft ?? 0)"])
  }

  /// Logs that connections are accepted again, if a shortage was logged and is over.
  func logRecovery() {
    guard isLogged.load(ordering: .relaxed) else { return }
    let now = NIODeadline.now()
    let logger = state.withLock { state -> Logger? in
      guard state.throttle != nil, now - state.lastShortage >= Self.recoveryTime else { return nil }
      state.throttle = nil
      isLogged.store(false, ordering: .relaxed)
      return state.logger
    }
    logger?.info("accepting connections again")
  }
}
