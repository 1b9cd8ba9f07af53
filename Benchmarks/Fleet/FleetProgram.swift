import Glibc
import Model

/// # Fleet
///
/// Thousands of simulated client agents in one process, for the benchmark `capacity`. Benchmarks/README.md says what is real in
/// them and what is simplified.
///
///     fleet SETTINGS.json
///
///     commands ─▶ Fleet ─┬─▶ SimulatedAgent … ── TLS: yamux, gRPC ──▶ servers
///                        └─▶ FleetGossip ─────── UDP, TCP ──────────▶ servers
///
/// It reads one command a line from standard input, and answers each with one line: `name=value` for each figure, or `error:`
/// and a reason. It ends with its input.
///
///     start COUNT       starts all agents that do not run, with a new version of their instances; so many may be unsynced
///     kill COUNT        ends the last agents as `kill -9` would, equally many in each partition
///     await-sync        waits until the servers have accepted everything that the running agents have registered
///     await-watches     waits until every watch shows the current version and health of its instances
///     begin-changes     from now on, checks change their status
///     end-changes       waits for the outstanding changes, and reports how long each took to reach its last watcher
///     counters          what the agents have sent and suffered so far
@main
enum FleetProgram {
  static func main() {
    signal(SIGPIPE, SIG_IGN)
    do {
      guard CommandLine.arguments.count == 2 else { throw FleetError("usage: fleet SETTINGS.json") }
      let fleets = try Fleet.all(FleetSettings(file: CommandLine.arguments[1]))
      while let line = readLine() {
        let figures = try perform(line.split(separator: " "), fleets)
        answer(figures.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " "))
      }
      exit(0)
    } catch {
      answer("error: \(error)")
      exit(1)
    }
  }

  private static func perform(_ words: [Substring], _ fleets: [Fleet]) throws -> Figures {
    switch (words.first, words.dropFirst().first.flatMap { Int($0) }) {
    case ("start", let count?):
      var starting: [SimulatedAgent] = []
      for fleet in fleets { try fleet.start(atATime: count, beside: &starting) }
    case ("kill", let count?): for fleet in fleets { try fleet.kill(count / fleets.count) }
    case ("await-sync", nil): for fleet in fleets { try fleet.awaitSync() }
    case ("await-watches", nil): for fleet in fleets { try fleet.awaitWatches() }
    case ("begin-changes", nil): for fleet in fleets { fleet.beginChanges() }
    case ("end-changes", nil):
      for fleet in fleets { fleet.endChanges() }
      return joined(fleets.map { $0.awaitChanges() })
    case ("counters", nil): return joined(try fleets.map { try $0.counters() })
    default: throw FleetError("unknown command: \(words.joined(separator: " "))")
    }
    return [:]
  }

  /// Counts add up. A time is that of the slowest partition.
  private static func joined(_ parts: [Figures]) -> Figures {
    parts.joined().reduce(into: [:]) { all, figure in
      let known = all[figure.key] ?? 0
      all[figure.key] = figure.key.hasSuffix("_ms") ? max(known, figure.value) : known + figure.value
    }
  }

  private static func answer(_ line: String) {
    print(line)
    fflush(nil)
  }
}

/// Values by name. A name includes its unit.
typealias Figures = [String: Double]

struct FleetError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
