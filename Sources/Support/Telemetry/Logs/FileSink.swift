package import ProconsulCodec
import Synchronization

/// Writes the log to a file.
package final class FileSink: AdjustableLogSink {
  let queue: SinkQueue
  private let current: Mutex<LogLevel>

  /// Opens the file, appending to an existing one.
  package init(path: String, rotation: LogRotation, level: LogLevel, json: Bool) throws(LogFileError) {
    let file = try RotatingFile(path: path, rotation: rotation, mode: 0o640)
    // There is nowhere to report a failure.
    queue = SinkQueue(json: json) { line, record in try? file.append(line, at: record.time) }
    current = Mutex(level)
  }

  package var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  package func write(_ record: LogRecord) { queue.add(record) }
}
