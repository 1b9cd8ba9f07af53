import Basics
import ProconsulFiles
import ProconsulSystem
import Synchronization

/// A child process and all that it has started.
///
/// A process group would not do: a program that needs the terminal has to stay in the group of this process, and any program can
/// leave its group. So members are found by their parents and, once those are gone, by a variable that they inherit. Where the
/// system lists no processes, only the child and its own group are ended.
final class ProcessFamily: Sendable {
  /// How long killed processes are waited for. Those of another user cannot be killed.
  private static let killTimeout = Duration.seconds(2)

  /// The name of the variable. Each run has another, so that nested runs keep theirs.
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

  /// Returns when no member is left.
  func end(grace: Duration) async {
    guard let root = root.withLock({ $0 }) else { return }
    let deadline = ContinuousClock.now + grace
    var members = members(known: [root.id: root.start], root: root)
    // Only these get the signal: what they start from now on may be their way to clean up.
    if grace > .zero { for id in members.keys { Signal.terminate.send(toProcess: id) } }
    while !members.isEmpty, .now < deadline + Self.killTimeout {
      if .now >= deadline { for id in members.keys { Signal.kill.send(toProcess: id) } }
      try? await Task.sleep(for: .milliseconds(25))
      members = self.members(known: members, root: root)
    }
  }

  /// The start of each living member, by its id.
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
