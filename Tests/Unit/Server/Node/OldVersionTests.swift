import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulServer
@testable import ProconsulStore

/// A version of the state that something keeps can double a server's memory.
@Suite(.exclusive) struct OldVersionTests {
  @Test func noLeaderTaskKeepsTheStateInWhichItStarted() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    weak let row = server.node.store.current.tables.index[exact: IndexName.kvs]
    try #require(row != nil)
    server.node.leaderTasks.startLeading()
    // Nothing shows when a task has read the state. One that is later than this escapes the test, but cannot fail it.
    try await letPass(.milliseconds(200), "tasks on other threads get a head start")
    try await server.put("key", "value")
    try await eventually("the replaced row is freed") { row == nil }
  }
}
