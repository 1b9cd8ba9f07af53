import Foundation
import Model
import Testing

@testable import ProconsulTelemetry

@Test(arguments: [
  ("/var/log/", "/var/log/consul.log", "/var/log/consul-7.log"),
  ("/var/log/agent", "/var/log/agent.log", "/var/log/agent-7.log"),
  ("/var/log/agent.txt", "/var/log/agent.txt", "/var/log/agent-7.txt"),
  ("agent.log", "./agent.log", "./agent-7.log"), ("/agent", "/agent.log", "/agent-7.log"),
])
func onlyArchivedFilesHaveATimestamp(path: String, current: String, finished: String) {
  #expect(LogFileNames(path).current == current)
  #expect(LogFileNames(path).finished(7) == finished)
}

@Test func onlyFilesOfTheLogCount() {
  let names = LogFileNames("/var/log/consul.log")
  #expect(
    names.ours([
      "consul-10.log", "consul-9.log", "consul.log", "consul-.log", "consul-x.log", "consul-1.txt", "b-1.log",
    ])
      == ["consul-9.log", "consul-10.log"])
}

@Test(arguments: [
  (LogRotation(), 1 << 40, 0, false), (LogRotation(), 0, 86_400_000_000_000, true),
  (LogRotation(sizeLimit: 10), 9, 0, false), (LogRotation(sizeLimit: 10), 10, 0, true),
  (LogRotation(ageLimit: 5), 0, 4, false), (LogRotation(ageLimit: 5), 0, 5, true),
])
func filesRotateBySizeOrAge(rotation: LogRotation, size: Int, age: Int64, isOver: Bool) {
  #expect(rotation.isOver(size: size, start: 1000, now: 1000 + age) == isOver)
}

@Test(arguments: [(0, []), (-1, ["a", "b", "c"]), (1, ["a", "b"]), (2, ["a"]), (5, [String]())])
func oldFilesAreDeleted(kept: Int, removed: [String]) {
  #expect(LogRotation(keptFiles: kept).obsolete(["a", "b", "c"]) == removed)
}

@Test func sinkWritesAndRotates() throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("log-\(UUID())")
  defer { try? FileManager.default.removeItem(at: folder) }
  let sink = try QueuedSink(
    path: folder.path + "/agent.log", rotation: LogRotation(sizeLimit: 60, keptFiles: 1), level: .info, json: false)
  for number in 0..<6 {
    sink.write(LogRecord(level: .info, name: "agent", message: "line \(number)", fields: [], time: 1))
    sink.flush()
  }
  let files = try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
  #expect(files.count == 2 && files.last == "agent.log")
  let texts = try files.map { try String(contentsOfFile: folder.path + "/" + $0, encoding: .utf8) }
  #expect(texts.last?.contains("line 5") == true)
  #expect(texts.joined().contains("line 0") == false)
}

@Test func sinkAppendsToAnExistingFile() throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("log-\(UUID())")
  defer { try? FileManager.default.removeItem(at: folder) }
  for number in 0..<3 {
    let sink = try QueuedSink(
      path: folder.path + "/", rotation: LogRotation(sizeLimit: 60), level: .info, json: false)
    sink.write(LogRecord(level: .info, name: "agent", message: "line \(number)", fields: [], time: 1))
    sink.flush()
  }
  // The second line made the file larger than it may be.
  let files = try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
  #expect(files.count == 2 && files.last == "consul.log")
  let current = try String(contentsOfFile: folder.path + "/consul.log", encoding: .utf8)
  #expect(current.contains("line 2") && !current.contains("line 1"))
}

@Test func fileMovedAwayIsRecreatedOnRotation() throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("log-\(UUID())")
  defer { try? FileManager.default.removeItem(at: folder) }
  let path = folder.path + "/consul.log"
  let sink = try QueuedSink(path: path, rotation: LogRotation(sizeLimit: 60), level: .info, json: false)
  try FileManager.default.moveItem(atPath: path, toPath: folder.path + "/moved")
  for number in 0..<3 {
    sink.write(LogRecord(level: .info, name: "agent", message: "line \(number)", fields: [], time: 1))
    sink.flush()
  }
  #expect(try String(contentsOfFile: path, encoding: .utf8).contains("line 2"))
}

@Test func sinkThatCannotWriteSaysSo() {
  #expect(throws: LogFileError.self) {
    try QueuedSink(path: "/proc/none/agent.log", rotation: LogRotation(), level: .info, json: false)
  }
}

@Test func syslogFacilitiesAreParsed() {
  #expect(QueuedSink(facility: "local0", level: .info, json: false) != nil)
  #expect(QueuedSink(facility: "LOCAL9", level: .info, json: false) == nil)
}
