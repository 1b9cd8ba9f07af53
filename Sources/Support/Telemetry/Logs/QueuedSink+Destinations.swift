import Logging
package import ProconsulCodec
package import ProconsulSystem

extension QueuedSink {
  /// Writes lines to an open file, usually standard output.
  package convenience init(to file: OpenFile, level: LogLevel, json: Bool = false) {
    // There is nowhere to report a failed log write.
    self.init(level: level, json: json) { line, _ in try? file.write(Array((line + "\n").utf8)) }
  }

  /// Opens a log file, appending to an existing one.
  package convenience init(path: String, rotation: LogRotation, level: LogLevel, json: Bool) throws(LogFileError) {
    let file = try RotatingFile(path: path, rotation: rotation, mode: 0o640)
    // There is nowhere to report a failure.
    self.init(level: level, json: json) { line, record in try? file.append(line, at: record.time) }
  }

  // MARK: Syslog

  /// Numbers of RFC 5424 section 6.2.1, times eight.
  private static let facilities: [String: Int32] = [
    "KERN": 0, "USER": 1, "MAIL": 2, "DAEMON": 3, "AUTH": 4, "SYSLOG": 5, "LPR": 6, "NEWS": 7, "UUCP": 8, "CRON": 9,
    "AUTHPRIV": 10, "FTP": 11, "LOCAL0": 16, "LOCAL1": 17, "LOCAL2": 18, "LOCAL3": 19, "LOCAL4": 20, "LOCAL5": 21,
    "LOCAL6": 22, "LOCAL7": 23,
  ]

  package static func knows(facility: String) -> Bool { facilities[facility.uppercased()] != nil }

  /// Writes lines to syslog. Nil for an unknown facility.
  package convenience init?(facility: String, level: LogLevel, json: Bool) {
    guard let number = QueuedSink.facilities[facility.uppercased()] else { return nil }
    self.init(level: level, json: json) { line, record in QueuedSink.send(line, record.level, facility: number << 3) }
    if let socket = Syslog.missingSocket {
      LogOutput.logger("syslog").warning(
        "lines for syslog are dropped until its daemon runs", metadata: ["missing": "\(socket)"])
    }
  }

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
