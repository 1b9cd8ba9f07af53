import Basics
package import Logging
package import ProconsulCodec
import Synchronization

/// Where log records go.
package protocol LogSink: AnyObject, Sendable {
  /// Called for every record at or above `level`, on the thread that logs, which may be Raft's: it must never
  /// block. See `QueuedSink`.
  func write(_ record: LogRecord)
  var level: LogLevel { get }
}

/// A sink whose level a configuration reload may change.
package protocol AdjustableLogSink: LogSink {
  var level: LogLevel { get set }
}

/// All sinks of the process. Records below the lowest level of any sink are not formatted.
package final class LogOutput: Sendable {
  package static let shared = LogOutput()

  private let sinks = Mutex<[any LogSink]>([])
  /// The lowest level of any sink, kept outside the lock because every request reads it.
  private let threshold = Atomic<Int>(LogLevel.error.rawValue)

  package func add(_ sink: any LogSink) { change { $0.append(sink) } }

  package func remove(_ sink: any LogSink) { change { sinks in sinks.removeAll { $0 === sink } } }

  /// Must be called after a sink's level changed.
  package func levelsChanged() { change { _ in } }

  private func change(_ body: (inout [any LogSink]) -> Void) {
    sinks.withLock { sinks in
      body(&sinks)
      threshold.store((sinks.map(\.level).min() ?? .error).rawValue, ordering: .relaxed)
    }
  }

  var lowestLevel: LogLevel { LogLevel(rawValue: threshold.load(ordering: .relaxed)) ?? .trace }

  func write(_ record: LogRecord) {
    let record = record.shortened
    let sinks = sinks.withLock { $0 }
    for sink in sinks where record.level >= sink.level { sink.write(record) }
  }

  /// Whether any sink takes records of this level.
  package func wants(_ level: LogLevel) -> Bool { level >= lowestLevel }

  /// Writes a record with its fields in order, which swift-log metadata does not keep.
  package func log(_ level: LogLevel, _ name: String, _ message: String, _ fields: KeyValuePairs<String, String>) {
    guard wants(level) else { return }
    write(
      LogRecord(
        level: level, name: name, message: message, fields: fields.map { (key: $0.key, value: $0.value) },
        time: WallClock.nanoseconds))
  }

  /// A logger named `name` that writes here.
  package static func logger(_ name: String) -> Logger {
    Logger(label: name) { OutputHandler(name: $0) }
  }
}

/// Forwards swift-log's messages to `LogOutput`.
struct OutputHandler: LogHandler {
  let name: String
  var metadata: Logger.Metadata = [:]

  /// Levels belong to the sinks.
  var logLevel: Logger.Level {
    get { Logger.Level(LogOutput.shared.lowestLevel) }
    set {}
  }

  init(name: String) { self.name = name }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    let level = LogLevel(event.level)
    let fields = metadata.merging(event.metadata ?? [:]) { $1 }.map { (key: $0.key, value: "\($0.value)") }
      .sorted { $0.key < $1.key }
    LogOutput.shared.write(
      LogRecord(
        level: level, name: name, message: "\(event.message)", fields: fields,
        time: WallClock.nanoseconds))
  }
}
