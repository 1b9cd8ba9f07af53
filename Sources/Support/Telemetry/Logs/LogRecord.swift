import Logging
package import ProconsulCodec
import ProconsulSystem

extension LogLevel {
  init(_ level: Logger.Level) {
    switch level {
    case .trace: self = .trace
    case .debug: self = .debug
    case .info, .notice: self = .info
    case .warning: self = .warn
    case .error, .critical: self = .error
    }
  }

  /// The level in brackets, padded so that messages line up.
  var label: String {
    switch self {
    case .trace: "[TRACE]"
    case .debug: "[DEBUG]"
    case .info: "[INFO] "
    case .warn: "[WARN] "
    case .error: "[ERROR]"
    }
  }

  var jsonName: String { self == .error ? "error" : "\(self)" }
}

extension Logger.Level {
  init(_ level: LogLevel) {
    self =
      switch level {
      case .trace: .trace
      case .debug: .debug
      case .info: .info
      case .warn: .warning
      case .error: .error
      }
  }
}

/// One log entry.
package struct LogRecord: Sendable {
  package var level: LogLevel
  /// The component that logs, such as `agent.dns`.
  package var name: String
  package var message: String
  package var fields: [(key: String, value: String)]
  /// Nanoseconds since the Unix epoch.
  package var time: Int64

  /// Bytes of the message and of each field. Many of them quote requests, and one caller must not fill the disk.
  static let textBytesMax = 4096

  var shortened: LogRecord {
    var record = self
    record.message = message.shortened(to: Self.textBytesMax)
    record.fields = fields.map { ($0.key, $0.value.shortened(to: Self.textBytesMax)) }
    return record
  }

  // All log output passes through one of these two, so that user input can neither forge log lines nor control the terminal
  // that shows them.

  /// `2026-01-02T15:04:05.678Z [INFO]  agent: Joined: count=3`
  package var line: String {
    var text = "\(Self.timeText(time)) \(level.label) \(name.printable()): \(message.printable())"
    if !fields.isEmpty {
      text += text.hasSuffix(":") ? "" : ":"
      for (key, value) in fields { text += " \(key.printable())=\(Self.quotedIfNeeded(value))" }
    }
    return text
  }

  /// The same as a JSON object on one line.
  package var json: String {
    var text = "{\"@level\":\"\(level.jsonName)\",\"@message\":\(Self.quoted(message))"
    text += ",\"@module\":\(Self.quoted(name)),\"@timestamp\":\"\(Self.timeText(time, digits: 6))\""
    for (key, value) in fields { text += ",\(Self.quoted(key)):\(Self.quoted(value))" }
    return text + "}"
  }

  private static func quotedIfNeeded(_ value: String) -> String {
    let isPlain = !value.isEmpty && value.unicodeScalars.allSatisfy { !$0.acts && $0 != " " && $0 != "\"" && $0 != "=" }
    return isPlain ? value : quoted(value)
  }

  private static func quoted(_ text: String) -> String {
    var out = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"": out += "\\\""
      case "\\": out += "\\\\"
      default: if scalar.acts { out += scalar.jsonEscape } else { out.unicodeScalars.append(scalar) }
      }
    }
    return out + "\""
  }

  private static func timeText(_ nanoseconds: Int64, digits: Int = 3) -> String {
    let time = CalendarTime(unixSeconds: nanoseconds / 1_000_000_000).formatted("%Y-%m-%dT%H:%M:%S")
    // The leading 1 keeps the zeros after it.
    return "\(time).\(String(1_000_000_000 + nanoseconds % 1_000_000_000).dropFirst().prefix(digits))Z"
  }
}
