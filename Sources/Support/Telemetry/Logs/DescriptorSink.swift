import Basics
import ProconsulCodec
import Synchronization

#if canImport(Glibc)
  import Glibc
#endif

/// Writes lines to a file descriptor, usually standard output.
package final class DescriptorSink: AdjustableLogSink {
  let queue: SinkQueue
  private let current: Mutex<LogLevel>

  package init(descriptor: Int32, level: LogLevel, json: Bool = false) {
    queue = SinkQueue(json: json) { line, _ in Self.write(line + "\n", to: descriptor) }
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

  private static func write(_ text: String, to descriptor: Int32) {
    var text = text
    text.withUTF8 { bytes in
      var written = 0
      while written < bytes.count {
        let count = Glibc.write(descriptor, bytes.baseAddress.map { $0 + written }, bytes.count - written)
        if count < 0, errno == EINTR { continue }
        // There is nowhere to report a failed log write.
        if count <= 0 { return }
        written += count
      }
    }
  }
}
