import Basics
import ProconsulFiles
import ProconsulSystem
import Synchronization

/// A child process and all its descendants.
///
/// A process group is not enough: a program that needs the terminal has to stay in this process's group, and any
/// program can leave its group. So members are found through their parents and, once those have exited, through an
/// inherited environment variable. If the system cannot list processes, only the child and its own group are
/// terminated.
final class ProcessFamily: Sendable {
  /// How long to wait for killed processes. Processes of another user cannot be killed.
  private static let killTimeout = Duration.seconds(2)

  /// The name of the environment variable that marks members. It is unique per run, so that nested runs do not
  /// overwrite it.
  let marker = "CONSUL_CHILD_" + String(UInt64.random(in: 0...(.max)), radix: 16, uppercase: true)
  private let hasOwnGroup: Bool
  private let includesDaemons: Bool
  private let root = Mutex<(id: Int32, start: UInt64)?>(nil)

  init(hasOwnGroup: Bool, includesDaemons: Bool) {
    self.hasOwnGroup = hasOwnGroup
    self.includesDaemons = includesDaemons
  }

  func began(_ id: Int32) {
    let start = ProcessEntry(id)?.start ?? 0
    root.withLock { $0 = (id, start) }
  }

  func killOwnGroup() {
    if hasOwnGroup, let root = root.withLock({ $0 }) { Signal.kill.send(toGroup: root.id) }
  }

  /// Terminates all members, and returns when none is left or `killTimeout` has passed after the grace period.
  func end(grace: Duration) async {
    guard let root = root.withLock({ $0 }) else { return }
    let deadline = ContinuousClock.now + grace
    var members = members(known: [root.id: root.start], root: root)
    // Only the current members get SIGTERM: processes that they start later may be part of their cleanup.
    if grace > .zero { for id in members.keys { Signal.terminate.send(toProcess: id) } }
    while !members.isEmpty, .now < deadline + Self.killTimeout {
      if .now >= deadline { for id in members.keys { Signal.kill.send(toProcess: id) } }
      try? await Task.sleep(for: .milliseconds(25))
      members = self.members(known: members, root: root)
    }
  }

  /// The start time of each living member, by process ID.
  private func members(known: [Int32: UInt64], root: (id: Int32, start: UInt64)) -> [Int32: UInt64] {
    let ids = ProcessEntry.allIDs ?? Array(known.keys)
    let candidates = ids.compactMap(ProcessEntry.init).filter { !$0.hasEnded && $0.start >= root.start }
    let children = Dictionary(grouping: candidates, by: \.parent)
    var waiting = candidates.filter { known[$0.id] == $0.start || (hasOwnGroup && $0.group == root.id) || isMarked($0) }
    var found: [Int32: UInt64] = [:]
    while let next = waiting.popLast() {
      if found.updateValue(next.start, forKey: next.id) == nil { waiting += children[next.id] ?? [] }
    }
    return found
  }

  private func isMarked(_ process: ProcessEntry) -> Bool {
    (includesDaemons || process.isInOwnSession) && process.hasVariable(marker)
  }
}
