import Basics
package import ProconsulCodec
package import ProconsulSystem
import Synchronization

/// Writes lines to an open file, usually standard output.
package final class DescriptorSink: AdjustableLogSink {
  let queue: SinkQueue
  private let current: Mutex<LogLevel>

  package init(to file: OpenFile, level: LogLevel, json: Bool = false) {
    // There is nowhere to report a failed log write.
    queue = SinkQueue(json: json) { line, _ in try? file.write(Array((line + "\n").utf8)) }
    current = Mutex(level)
  }

  package var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  package func write(_ record: LogRecord) { queue.add(record) }

  /// Writes a line that is not a record, in order with the records.
  package func writeText(_ text: String) {
    queue.add(LogRecord(level: .info, name: "", message: "", fields: [], time: WallClock.nanoseconds), as: text)
  }
}
