import ConsulClient
import Model
import Synchronization
import Testing

@testable import ProconsulKubernetes

struct ResourceCacheTests {
  /// Answers each request with the next of its texts; a number stands for a status.
  private final class ScriptedServer: Sendable {
    let answers: Mutex<[String]>
    let versions = Mutex<[String]>([])

    init(_ answers: [String]) { self.answers = Mutex(answers) }

    func next(_ request: APIRequest) throws -> [UInt8] {
      if let version = request.query.first(where: { $0.name == "resourceVersion" }) {
        versions.withLock { $0.append(version.value) }
      }
      let answer = answers.withLock { $0.isEmpty ? "500" : $0.removeFirst() }
      if let code = Int(answer) { throw ClientError.unexpectedStatus(code: code, body: "") }
      return Array(answer.utf8)
    }

    /// Watches arrive a few bytes at a time.
    var cache: ResourceCache<String> {
      let api = KubernetesAPI(url: "", namespace: "") {
        APIResponse(status: 200, body: try self.next($0))
      } stream: {
        let bytes = try self.next($0)
        return BodyStream { body in
          for start in stride(from: 0, to: bytes.count, by: 7) { body.yield(Array(bytes[start...].prefix(7))) }
          body.finish()
        }
      }
      return ResourceCache("/pods", api, changed: {}, parse: { $0.name })
    }
  }

  private static func list(_ names: [String], at version: Int, more: String = "") -> String {
    let items = names.map { #"{"metadata": {"name": "\#($0)"}}"# }.joined(separator: ",")
    return #"{"metadata": {"resourceVersion": "\#(version)", "continue": "\#(more)"}, "items": [\#(items)]}"#
  }

  private static func event(_ type: String, _ name: String, at version: Int) -> String {
    #"{"type": "\#(type)", "object": {"metadata": {"name": "\#(name)", "resourceVersion": "\#(version)"}}}"# + "\n"
  }

  @Test(arguments: ["410", "500", #"{"kind": "Status"}"#])
  func nothingIsKnownBeforeTheLastPageOfTheFirstList(secondPage: String) async {
    let cache = ScriptedServer([Self.list(["a"], at: 1, more: "x"), secondPage]).cache
    await #expect(throws: ClientError.self) { try await cache.advance() }
    #expect(cache.values == nil)
  }

  @Test func aWatchGoesOnAfterTheLastCompleteEvent() async throws {
    let events = Self.event("ADDED", "c", at: 2) + Self.event("DELETED", "a", at: 3) + Self.event("BOOKMARK", "", at: 4)
    let server = ScriptedServer([
      Self.list(["a"], at: 1, more: "x"), Self.list(["b"], at: 1), events + Self.event("ADDED", "d", at: 5).dropLast(9),
      "",
    ])
    let cache = server.cache
    for _ in 1...3 { try await cache.advance() }
    #expect(cache.values?.sorted() == ["b", "c"])
    #expect(server.versions.withLock { $0 } == ["1", "4"])
  }

  @Test(arguments: ["410", #"{"type": "ERROR", "object": {"code": 410}}"# + "\n", "garbage\n"])
  func aWatchThatHasExpiredLosesNothing(end: String) async throws {
    let server = ScriptedServer([Self.list(["a", "b"], at: 1), "", end, Self.list(["b", "c"], at: 9), ""])
    let cache = server.cache
    for _ in 1...3 { try await cache.advance() }
    #expect(cache.values?.sorted() == ["a", "b"])
    for _ in 1...2 { try await cache.advance() }
    #expect(cache.values?.sorted() == ["b", "c"])
    #expect(server.versions.withLock { $0 } == ["1", "1", "9"])
  }

  @Test(arguments: [(429, ["1", "1"]), (500, ["1", "1"]), (410, ["1"])])
  func aWatchThatFailsIsReportedAndOnlyAnExpiredOneLeadsToAList(code: Int, watched: [String]) async throws {
    let error = #"{"type": "ERROR", "object": {"code": \#(code), "message": "why"}}"# + "\n"
    let server = ScriptedServer([Self.list(["a"], at: 1), error, Self.list(["a"], at: 1)])
    let cache = server.cache
    try await cache.advance()
    let thrown = await #expect(throws: ClientError.self) { try await cache.advance() }
    try await cache.advance()
    #expect(thrown?.description.contains("why") == true && server.versions.withLock { $0 } == watched)
  }
}
