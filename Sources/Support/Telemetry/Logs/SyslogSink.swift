import Logging
package import ProconsulCodec
import ProconsulSystem
import Synchronization

/// Writes lines to syslog.
package final class SyslogSink: AdjustableLogSink {
  /// Numbers of RFC 5424 section 6.2.1, times eight.
  private static let facilities: [String: Int32] = [
    "KERN": 0, "USER": 1, "MAIL": 2, "DAEMON": 3, "AUTH": 4, "SYSLOG": 5, "LPR": 6, "NEWS": 7, "UUCP": 8, "CRON": 9,
    "AUTHPRIV": 10, "FTP": 11, "LOCAL0": 16, "LOCAL1": 17, "LOCAL2": 18, "LOCAL3": 19, "LOCAL4": 20, "LOCAL5": 21,
    "LOCAL6": 22, "LOCAL7": 23,
  ]

  private let queue: SinkQueue
  private let current: Mutex<LogLevel>

  package static func knows(facility: String) -> Bool { facilities[facility.uppercased()] != nil }

  /// Nil for an unknown facility.
  package init?(facility: String, level: LogLevel, json: Bool) {
    guard let number = Self.facilities[facility.uppercased()] else { return nil }
    queue = SinkQueue(json: json) { line, record in Self.send(line, record.level, facility: number << 3) }
    current = Mutex(level)
    if let socket = Syslog.missingSocket {
      LogOutput.logger("syslog").warning(
        "lines for syslog are dropped until its daemon runs", metadata: ["missing": "\(socket)"])
    }
  }

  package var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  package func write(_ record: LogRecord) { queue.add(record) }

  private static func send(_ line: String, _ level: LogLevel, facility: Int32) {
    let severity: Int32 =
      switch level {
      case .trace, .debug: 7
      case .info: 6
      case .warn: 4
      case .error: 3
      }
    Syslog.send(line, priority: facility | severity)
  }
}
