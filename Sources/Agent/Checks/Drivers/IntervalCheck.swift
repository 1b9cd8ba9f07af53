import Model
import NIOCore
import Synchronization

/// A check that runs a probe at an interval. Between runs it costs one scheduled task of an event loop.
final class IntervalCheck: RunningCheck {
  private enum Phase {
    case new
    case waiting(Scheduled<Void>)
    /// The number identifies the run; the run itself is known once it has started.
    case running(Int, (any CancellableRun)?)
    case stopped
  }
  private struct State {
    var phase = Phase.new
    var runs = 0
    var health: CheckState
  }

  let id: String
  let kind: CheckKind
  private let probe: any Probe
  private let schedule: CheckSchedule
  private let stagger: @Sendable (GoDuration) -> GoDuration
  private let loop: any EventLoop
  private let observer: any CheckObserver
  private let log: CheckLog
  private let state: Mutex<State>

  init(
    id: String, kind: CheckKind, probe: any Probe, definition: CheckType, log: CheckLog,
    observer: any CheckObserver, environment: CheckEnvironment
  ) {
    self.id = id
    self.kind = kind
    self.probe = probe
    schedule = CheckSchedule(definition, kind: kind)
    stagger = environment.stagger
    loop = environment.eventLoopGroup.next()
    self.observer = observer
    self.log = log
    state = Mutex(State(health: CheckState(StatusThresholds(definition))))
  }

  func start() {
    state.withLock { state in
      guard case .new = state.phase else { return }
      wait(schedule.firstDelay(stagger), &state)
    }
  }

  func stop() {
    let ended = state.withLock { state in
      defer { state.phase = .stopped }
      return state.phase
    }
    switch ended {
    case .waiting(let timer): timer.cancel()
    case .running(_, let run): run?.cancel()
    case .new, .stopped: break
    }
  }

  private func wait(_ delay: GoDuration, _ state: inout State) {
    state.phase = .waiting(loop.scheduleTask(in: .nanoseconds(delay.nanoseconds)) { self.run() })
  }

  private func run() {
    let number: Int? = state.withLock { state in
      guard case .waiting = state.phase else { return nil }
      state.runs &+= 1
      state.phase = .running(state.runs, nil)
      return state.runs
    }
    guard let number else { return }
    let run = probe.run(on: loop) { self.finished(number, $0) }
    let isStopped = state.withLock { state in
      switch state.phase {
      case .running(number, _):
        state.phase = .running(number, run)
        return false
      case .stopped: return true
      default: return false
      }
    }
    if isStopped { run.cancel() }
  }

  private func finished(_ number: Int, _ result: ProbeResult) {
    let (isCurrent, status) = state.withLock { state -> (Bool, CheckStatus?) in
      guard case .running(number, _) = state.phase else { return (false, nil) }
      wait(schedule.interval, &state)
      return (true, state.health.record(result.status))
    }
    guard isCurrent else { return }
    log.record(result, as: status)
    if let status { observer.checkUpdated(id: id, from: self, status: status, output: result.output) }
  }
}
