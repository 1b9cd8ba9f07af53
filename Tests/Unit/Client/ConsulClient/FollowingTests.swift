import Model
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ConsulClient

struct FollowingTests {
  @Test func `A watch reports changes only, outlasts failures and a restore, and ends at a denial`() async throws {
    let answers = Mutex<[APIResponse]>([
      .json(#"["a"]"#, index: 7), .json(#"["a"]"#, index: 8), .json("", status: 429), .json(#"["b"]"#, index: 9),
      .json("", status: 404, index: 3), .json("denied", status: 403),
    ])
    let transport = RecordingTransport { _ in try answers.withLock { try $0.nextScripted() } }
    let client = ConsulClient(transport)
    var updates = client.watch { try await client.kv.keys(prefix: "", $0) }
    updates.pause = { _ in }
    var seen: [[String]] = []
    await #expect(throws: ClientError.unexpectedStatus(code: 403, body: "denied")) {
      for try await keys in updates { seen.append(keys) }
    }
    #expect(seen == [["a"], ["b"], []])
    #expect(transport.sent.map { $0.path.firstMatch(of: /index=(\d+)/)?.1 ?? "" } == ["", "7", "8", "", "9", "3"])
  }

  @Test func `A key that does not exist is a value, not the end`() async throws {
    let client = ConsulClient(RecordingTransport { _ in .json("", status: 404, index: 1) })
    var updates = client.watch { try await client.kv.get("a", $0) }.makeAsyncIterator()
    #expect(try await updates.next() == .some(nil))
  }

  private func instances(_ weights: [Int]) -> [Consul.Instance] {
    weights.enumerated().map { number, weight in
      var instance = Consul.Instance()
      (instance.service.id, instance.service.port, instance.service.weights) = ("\(number)", number, Weights())
      instance.service.weights?.passing = weight
      return instance
    }
  }

  @Test(arguments: [[1], [1, 1, 1], [5, 1], [100, 100], [3, 0, 9]])
  func `Each round calls instances as often as they weigh`(weights: [Int]) {
    var (rotation, calls) = (Rotation(), weights.map { _ in 0 })
    for _ in 0..<weights.reduce(0, +) { calls[rotation.next(of: instances(weights), now: .now)?.port ?? 0] += 1 }
    #expect(calls == weights)
  }

  @Test func `A failed instance is avoided for a while, unless all are`() {
    let (all, start) = (instances([1, 1]), ContinuousClock.now)
    var rotation = Rotation()
    func used(after seconds: Int) -> Set<Int> {
      Set((1...4).compactMap { _ in rotation.next(of: all, now: start + .seconds(seconds))?.port })
    }
    rotation.avoid(all[0], until: start + .seconds(10))
    #expect(used(after: 1) == [1])
    rotation.avoid(all[1], until: start + .seconds(20))
    #expect(used(after: 2) == [0, 1] && used(after: 11) == [0])
  }

  @Test func `A URL names agent, service and selection`() throws {
    let url = try ServiceURL("consul://me:p%40ss@[::1]/hello?healthy=true&tag=a&tag=b%20c&limit=2&wait=14s&dc=dc2")
    #expect(
      url.configuration.address.endpoint == .host("::1", port: 8500)
        && url.configuration.credentials?.password == "p@ss")
    #expect(url.service == "hello" && url.onlyPassing && url.tags == ["a", "b c"] && url.limit == 2)
    #expect(url.options.waitTime == .seconds(14) && url.options.datacenter == "dc2")
  }

  @Test(arguments: [
    "dns:///a", "consul://host", "consul:///a?helthy=true", "consul:///a?healthy=maybe", "consul:///a?limit=-1",
    "consul:///%",
  ])
  func `A URL with a mistake is refused`(_ url: String) {
    #expect(throws: ClientError.self) { try ServiceURL(url) }
  }

  @Test func `An empty id does not deregister the node`() async {
    let transport = RecordingTransport { _ in .json("true") }
    await #expect(throws: ClientError.self) {
      try await ConsulClient(transport).catalog.deregister(service: "", onNode: "n")
    }
    #expect(transport.sent.isEmpty)
  }

  @Test func `Requests that give up waiting lose no slot`() async throws {
    let slots = RequestSlots(1)
    var held: RequestSlots.Slot? = try await slots.take()
    let quitter = Task { _ = try await slots.take() }
    quitter.cancel()
    await #expect(throws: CancellationError.self) { try await quitter.value }
    let others = (1...100).map { _ in Task { _ = try await slots.take() } }
    withExtendedLifetime(held) {}
    held = nil
    for other in others { try await other.value }
  }
}
