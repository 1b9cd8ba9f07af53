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
    // Some tasks read the state on another thread. One that is later than this escapes the test, but cannot fail it.
    try await Task.sleep(for: .milliseconds(200))
    try await server.put("key", "value")
    try await eventually("the replaced row is freed") { row == nil }
  }
}
