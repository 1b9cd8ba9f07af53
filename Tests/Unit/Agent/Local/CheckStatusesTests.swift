import Model
import ProconsulRPC
import ProconsulServer
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulLocalAgent

@Suite(.exclusive) struct CheckStatusesTests {
  private static let definition = #"{"name": "port", "tcp": "127.0.0.1:9", "interval": "1h"}"#

  private func start(in folder: TemporaryDirectory) throws -> TestAgent {
    let test = TestAgent(directory: folder.path, probesAtOnce: false)
    try test.agent.load(services: [], checks: [CheckDefinition(definition: Self.definition)])
    return test
  }

  private func report(_ status: CheckStatus, _ output: String, to test: TestAgent) throws {
    let runner = try #require(test.agent.core.withLock { $0.runners["port"] })
    test.agent.checkUpdated(id: "port", from: runner, status: status, output: output)
  }

  @Test func `A restarted agent keeps a status until the first run, which alone makes it newer`() throws {
    let folder = try TemporaryDirectory()
    let first = try start(in: folder)
    #expect(first.status("port") == "critical")
    try report(.warning, "slow", to: first)
    first.agent.stop()
    let store = try #require(first.agent.disk?.store)
    var saved = store.loadStatuses()
    saved.entries[0].time -= 100
    try store.save(saved)

    let second = try start(in: folder)
    #expect(second.status("port") == "warning")
    second.agent.stop()
    #expect(store.loadStatuses() == saved)

    let third = try start(in: folder)
    try report(.warning, "slow", to: third)
    third.agent.stop()
    #expect(store.loadStatuses().entries[0].time > saved.entries[0].time)
  }

  @Test(arguments: [(1000, "a", true), (1600, "a", true), (1601, "a", false), (900, "a", false), (1000, "b", false)])
  func `A status counts for ten minutes, and not after a reboot`(now: Int, boot: String, counts: Bool) {
    let statuses = CheckStatuses(boot: "a", entries: [.init(checkID: "c", status: "passing", time: 1000)])
    #expect((statuses.current(at: Int64(now), boot: boot)["c"] != nil) == counts)
  }

  @Test func `A damaged file counts as none`() throws {
    let folder = try TemporaryDirectory()
    try AtomicFile.write(Array("{".utf8), to: "\(folder.path)/\(CheckStatuses.fileName)")
    let test = try start(in: folder)
    #expect(test.status("port") == "critical")
    test.agent.stop()
  }
}
