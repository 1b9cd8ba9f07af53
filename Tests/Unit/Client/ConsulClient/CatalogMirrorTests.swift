import Model
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ConsulClient

@Suite struct CatalogMirrorTests {
  private static let node = #"{"Index":1,"Operation":"register","NodeName":"N","Node":{"Node":"N"}}"#

  private static func instance(_ id: String, _ operation: String = "register") -> String {
    #"{"Index":2,"Operation":"\#(operation)","NodeName":"n","Service":{"ID":"\#(id)","Service":"web"}}"#
  }

  private static func check(of id: String, _ status: String) -> String {
    #"{"Index":3,"Operation":"update","NodeName":"n","Check":{"CheckID":"c\#(id)","ServiceID":"\#(id)","Status":"\#(status)"}}"#
  }

  private static func page(_ changes: String..., index: UInt64) -> APIResponse {
    .json("[\(changes.joined(separator: ","))]", index: index)
  }

  @Test func aCopyHasEachInstanceWithItsOwnChecksAndThoseOfItsNode() async throws {
    let responses = Mutex([
      Self.page(Self.node, Self.instance("a"), Self.instance("b"), Self.check(of: "b", "critical"), index: 3),
      Self.page(Self.instance("a", "deregister"), Self.check(of: "", "passing"), index: 4),
    ])
    let catalog = ConsulClient(RecordingTransport { _ in try responses.withLock { try $0.nextScripted() } }).catalog
    var copy = CatalogCopy(try await catalog.contents())
    #expect(copy.instances(of: "WEB").map(\.service.id) == ["a"])
    copy.apply(try await catalog.nextChanges(after: copy.index))
    #expect(copy.instances(of: "web", onlyPassing: false).map { $0.checks.map(\.checkID) } == [["c", "cb"]])
    #expect(copy.serviceNames == ["web"] && copy.index == 4)
  }

  @Test func aMirrorReadsTheCatalogAgainAfterAGap() async throws {
    let responses = Mutex([
      Self.page(Self.node, Self.instance("old"), index: 3), APIResponse(status: 410),
      Self.page(Self.node, Self.instance("restored"), index: 8), Self.page(Self.instance("new"), index: 9),
    ])
    let transport = RecordingTransport { _ in
      responses.withLock { $0.isEmpty ? .json("No cluster leader", status: 500) : $0.removeFirst() }
    }
    let mirror = try await CatalogMirror(ConsulClient(transport).catalog)
    for await index in mirror.indexes where index == 9 { break }
    #expect(mirror.instances(of: "web").map(\.service.id) == ["new", "restored"])
  }
}
