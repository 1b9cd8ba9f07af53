import Basics
import Glibc
import ProconsulFiles
import Synchronization

/// A child process and all that it has started.
///
/// A process group would not do: a program that needs the terminal has to stay in the group of this process, and any program can
/// leave its group. So members are found in `/proc`, by their parents and, once those are gone, by a variable that they inherit.
final class ProcessFamily: Sendable {
  /// A line of `/proc/PID/stat` (proc_pid_stat(5)).
  private struct Status {
    let id: pid_t
    let parent: pid_t
    let group: pid_t
    let session: pid_t
    /// In clock ticks since the boot. It tells a process from a later one with the same id.
    let start: UInt64
    let hasEnded: Bool

    init?(_ id: pid_t) {
      guard let line = try? Files.read("/proc/\(id)/stat", limit: 4096),
        let nameEnd = line.lastIndex(of: UInt8(ascii: ")"))
      else { return nil }
      let fields = String(decoding: line[(nameEnd + 1)...], as: UTF8.self).split(separator: " ")
      guard fields.count > 19, let parent = pid_t(fields[1]), let group = pid_t(fields[2]),
        let session = pid_t(fields[3]),
        let start = UInt64(fields[19])
      else { return nil }
      self.id = id
      self.parent = parent
      self.group = group
      self.session = session
      self.start = start
      // The first thread of a running process may be a zombie, too.
      hasEnded = ["Z", "X"].contains(fields[0]) && fields[17] == "1"
    }
  }

  /// How long killed processes are waited for. Those of another user cannot be killed.
  private static let patience = Duration.seconds(2)

  /// The name of the variable. Each run has another, so that nested runs keep theirs.
  let marker = "CONSUL_CHILD_" + String(UInt64.random(in: 0...(.max)), radix: 16, uppercase: true)
  private let hasOwnGroup: Bool
  private let includesDaemons: Bool
  private let root = Mutex<(id: pid_t, start: UInt64)?>(nil)

  init(hasOwnGroup: Bool, includesDaemons: Bool) {
    self.hasOwnGroup = hasOwnGroup
    self.includesDaemons = includesDaemons
  }

  func began(_ id: pid_t) {
    let start = Status(id)?.start ?? 0
    root.withLock { $0 = (id, start) }
  }

  func killOwnGroup() {
    if hasOwnGroup, let root = root.withLock({ $0 }) { kill(-root.id, SIGKILL) }
  }

  /// Returns when no member is left.
  func end(grace: Duration) async {
    guard let root = root.withLock({ $0 }) else { return }
    let deadline = ContinuousClock.now + grace
    var members = members(known: [root.id: root.start], root: root)
    // Only these get the signal: what they start from now on may be their way to clean up.
    if grace > .zero { for id in members.keys { kill(id, SIGTERM) } }
    while !members.isEmpty, .now < deadline + Self.patience {
      if .now >= deadline { for id in members.keys { kill(id, SIGKILL) } }
      try? await Task.sleep(for: .milliseconds(25))
      members = self.members(known: members, root: root)
    }
  }

  /// The start of each living member, by its id.
  private func members(known: [pid_t: UInt64], root: (id: pid_t, start: UInt64)) -> [pid_t: UInt64] {
    let ids = ((try? Platform.names(inDirectory: "/proc")) ?? []).compactMap { pid_t($0) }
    let candidates = ids.compactMap(Status.init).filter { !$0.hasEnded && $0.start >= root.start }
    let children = Dictionary(grouping: candidates, by: \.parent)
    var waiting = candidates.filter { known[$0.id] == $0.start || (hasOwnGroup && $0.group == root.id) || isMarked($0) }
    var found: [pid_t: UInt64] = [:]
    while let next = waiting.popLast() {
      if found.updateValue(next.start, forKey: next.id) == nil { waiting += children[next.id] ?? [] }
    }
    return found
  }

  private func isMarked(_ process: Status) -> Bool {
    guard includesDaemons || process.session == getsid(0),
      let variables = try? Files.read("/proc/\(process.id)/environ", limit: 8 << 20)
    else { return false }
    return variables.split(separator: 0).contains { $0.starts(with: "\(marker)=".utf8) }
  }
}
