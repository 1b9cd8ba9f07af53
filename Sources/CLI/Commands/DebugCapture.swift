import Basics
import ConsulClient
import Model
import Synchronization

/// Fetches the files of `consul debug`. A capture that fails does not stop the others.
struct DebugCapture: Sendable {
  let client: ConsulClient
  let files: DebugFiles
  let console: Console

  func fetch(_ name: String, _ path: String, _ parameters: KeyValuePairs<String, String?> = [:]) async throws {
    try await attempt(name) {
      let response = try await client.perform(APIRequest("GET", path, QueryOptions(), parameters))
      files.set("\(name).json", DebugCommand.pretty(try response.json()))
    }
  }

  /// Captures metrics, logs and diagnoses until the duration has passed or the user interrupts.
  func follow(_ targets: [String], for duration: GoDuration, every interval: GoDuration) async throws {
    let captures: [String: @Sendable () async throws -> Void] = [
      "metrics": { try await stream("metrics.json", APIRequest("GET", "/v1/agent/metrics/stream")) },
      "logs": {
        try await stream("consul.log", APIRequest("GET", "/v1/agent/monitor", QueryOptions(), ["loglevel": "trace"]))
      },
      "diagnosis": { try await diagnose(every: interval) },
    ]
    let wanted = Set(targets).compactMap { captures[$0] }
    guard !wanted.isEmpty else { return }
    do {
      try await Interrupts.cancelling {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
          for capture in wanted { tasks.addTask(operation: capture) }
          try await Task.sleep(for: duration.duration)
          tasks.cancelAll()
        }
      }
    } catch is CancellationError {}
  }

  /// Captures the present metrics and one diagnosis.
  func sample(_ targets: [String]) async throws {
    if targets.contains("metrics") { try await fetch("metrics", "/v1/agent/metrics") }
    if targets.contains("diagnosis") { try await diagnose() }
  }

  private func diagnose(every interval: GoDuration) async throws {
    while true {
      try await diagnose()
      try await Task.sleep(for: interval.duration)
    }
  }

  private func diagnose() async throws {
    let time = DebugCommand.fileTime(WallClock.seconds)
    try await fetch("diagnosis-\(time)", "/v1/operator/diagnose")
    try await fetch("requests-\(time)", "/v1/agent/requests")
  }

  private func stream(_ name: String, _ request: APIRequest) async throws {
    files.set(name, [])
    try await attempt(name) {
      for try await piece in try await client.stream(request) { files.append(name, piece) }
    }
  }

  private func attempt(_ name: String, _ capture: () async throws -> Void) async throws {
    do {
      try await capture()
    } catch {
      try Task.checkCancellation()
      console.err("[WARN] no \(name): \(describe(error))")
    }
  }
}

/// The captured data by file name.
final class DebugFiles: Sendable {
  private let contents = Mutex<[String: [UInt8]]>([:])

  func set(_ name: String, _ content: [UInt8]) { contents.withLock { $0[name] = content } }
  func append(_ name: String, _ piece: [UInt8]) { contents.withLock { $0[name, default: []] += piece } }

  var all: [(name: String, content: [UInt8])] {
    contents.withLock { $0.map { (name: $0.key, content: $0.value) } }.sorted { $0.name < $1.name }
  }
}
