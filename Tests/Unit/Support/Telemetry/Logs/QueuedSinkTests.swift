import Dispatch
import Model
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulTelemetry

@Suite(.exclusive) struct QueuedSinkTests {
  private func record(_ message: String, value: String = "") -> LogRecord {
    LogRecord(level: .info, name: "agent", message: message, fields: [("name", value)], time: 1)
  }

  @Test func `A destination that hangs holds up nobody, and learns how many lines it missed`() {
    let gate = DispatchSemaphore(value: 0)
    let written = Mutex<[LogRecord]>([])
    let queue = QueuedSink(level: .info, json: false) { _, record in
      if record.message == "0" { gate.wait() }
      written.withLock { $0.append(record) }
    }
    let value = String(repeating: "x", count: 4000)
    for number in 0..<2000 { queue.add(record("\(number)", value: value), as: value) }
    gate.signal()
    queue.flush()
    let records = written.withLock { $0 }
    let kept = records.dropLast()
    #expect(kept.map(\.message) == (0..<kept.count).map(String.init))
    #expect((1000..<1100).contains(kept.count))
    #expect(records.last?.fields.first?.value == String(2000 - kept.count))
  }

  @Test func `What a record quotes is cut, and says how long it was`() {
    let long = String(repeating: "é", count: 3_000_000)
    let line = record(long, value: long).shortened.line
    #expect(line.utf8.count < 9000)
    #expect(line.hasSuffix("é... (6000000 bytes)\""))
    #expect(record("short", value: "a").shortened.line.hasSuffix("short: name=a"))
  }
}
