import Logging
import Model
import Testing

@testable import ProconsulTelemetry

@Test(arguments: [
  ("TRACE", LogLevel.trace), ("debug", .debug), ("Info", .info), ("WARN", .warn), ("ERR", .error), ("ERROR", .error),
])
func levelNamesAreCaseInsensitive(name: String, level: LogLevel) {
  #expect(LogLevel(name) == level)
}

@Test func unknownLevelNameIsNoLevel() { #expect(LogLevel("loud") == nil) }

private let record = LogRecord(
  level: .warn, name: "agent.dns", message: "Slow", fields: [("address", "127.0.0.1:8600"), ("why", "a \"b\"\n")],
  time: 1_700_000_000_012_345_678)

@Test func lineShowsTimeLevelNameMessageAndFields() {
  #expect(
    record.line == #"2023-11-14T22:13:20.012Z [WARN]  agent.dns: Slow: address=127.0.0.1:8600 why="a \"b\"\n""#)
}

@Test func jsonLineEscapesTexts() {
  #expect(
    record.json
      == #"{"@level":"warn","@message":"Slow","@module":"agent.dns","@timestamp":"2023-11-14T22:13:20.012345Z","address":"127.0.0.1:8600","why":"a \"b\"\n"}"#
  )
}

/// User input can neither add lines to a record nor control the terminal.
@Test(arguments: [
  "web\n2026-01-02T15:04:05.678Z [ERROR] agent: forged", "a\r\nb", "\u{1B}[2J\u{1B}]0;title\u{7}", "\u{9B}31m",
  "x\u{202E}y\u{2066}",
  "\u{2028}\u{2029}\u{85}\u{B}\u{C}", "\u{0}\u{7F}", "\u{E0041}",
])
func userInputIsEscapedInLogs(text: String) throws {
  let record = LogRecord(
    level: .info, name: text, message: "Synced \(text)", fields: [("service", text), (text, "x")], time: 0)
  for line in [record.line, record.json] {
    #expect(line.unicodeScalars.allSatisfy { !$0.acts }, "\(line.debugDescription)")
  }
  let read = try Dynamic(json: Array(record.json.utf8))
  #expect(read["@message"]?.string == "Synced \(text)" && read["service"]?.string == text && read[text]?.string == "x")
}

@Test func sinksReceiveRecordsFromTheirLevelUp() {
  final class Collector: LogSink {
    let level = LogLevel.info
    let lines = Lines()
    func write(_ record: LogRecord) { lines.add(record.message) }
  }
  let collector = Collector()
  LogOutput.shared.add(collector)
  defer { LogOutput.shared.remove(collector) }
  let logger = LogOutput.logger("test.sinks")
  logger.debug("too low")
  logger.info("kept")
  logger.error("kept, too")
  #expect(collector.lines.all == ["kept", "kept, too"])
}

import Synchronization

private final class Lines: Sendable {
  private let lines = Mutex<[String]>([])
  func add(_ line: String) { lines.withLock { $0.append(line) } }
  var all: [String] { lines.withLock { $0 } }
}
