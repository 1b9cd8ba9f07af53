import Model
import Synchronization

/// Writes the log to a file.
public final class FileSink: AdjustableLogSink {
  private let file: RotatingFile
  private let json: Bool
  private let current: Mutex<LogLevel>

  /// Opens the file, appending to an existing one.
  public init(path: String, rotation: LogRotation, level: LogLevel, json: Bool) throws(LogFileError) {
    file = try RotatingFile(path: path, rotation: rotation, mode: 0o640)
    self.json = json
    current = Mutex(level)
  }

  public var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  /// There is nowhere to report a failure.
  public func write(_ record: LogRecord) { try? file.append(json ? record.json : record.line, at: record.time) }
}
