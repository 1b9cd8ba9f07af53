import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ConsulClient

@Suite struct KVChangesTests {
  @Test func itResumesAtItsIndexAfterFailuresAndEmptyPagesAndEndsAtAGap() async throws {
    let responses = Mutex<[APIResponse]>([
      APIResponse(status: 200, headers: [("X-Consul-Index", "7"), ("X-Consul-History", "h")], body: Array("[]".utf8)),
      .json("No cluster leader", status: 500),
      .json(
        #"[{"Index":9,"Operation":"set","Key":"a","Value":"eA=="},{"Index":9,"Operation":"delete","Key":"b"}]"#,
        index: 10),
      APIResponse(status: 410, headers: [("X-Consul-Oldest-Index", "20")], body: Array("too old".utf8)),
    ])
    let transport = RecordingTransport { _ in try responses.withLock { try $0.nextScripted() } }
    var changes = ConsulClient(transport).kv.changes(prefix: "", after: 0)
    changes.pause = { _ in }
    var received: [KVChange] = []
    await #expect(throws: HistoryGone(oldestIndex: 20, description: "too old")) {
      for try await page in changes { received += page.elements }
    }
    #expect(received.map(\.key) == ["a", "b"] && received.map { $0.pair?.text } == ["x", nil])
    #expect(
      transport.sent.map(\.path)
        == [0, 7, 7, 10].map { "/v1/kv-changes/?\($0 == 0 ? "" : "history=h&")index=\($0)&wait=300000ms" })
  }
}
