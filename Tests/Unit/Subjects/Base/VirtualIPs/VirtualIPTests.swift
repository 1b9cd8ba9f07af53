import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

private let node = NodeKey("n")

/// An instance of a service that speaks the mesh's protocol itself.
private func native(_ name: String, id: String = "", port: Int = 80) -> NodeService {
  var service = NodeService()
  service.service = name
  service.id = id.isEmpty ? name : id
  service.port = port
  service.connect.value.native = true
  return service
}

private func proxy(of name: String) -> NodeService {
  var service = NodeService()
  service.kind = ServiceKind.connectProxy
  service.service = "\(name)-proxy"
  service.id = service.service
  service.port = 20000
  service.proxy.value.destinationServiceName = name
  return service
}

@Suite struct VirtualIPTests {
  private let store = StateStore()

  private func change(_ index: UInt64, _ body: (inout StateTransaction) -> Void) {
    store.write { transaction in
      transaction.index = index
      if transaction.nodeEntry(node) == nil {
        var row = Node()
        row.node = node.name
        transaction.put(row)
      }
      body(&transaction)
    }
  }

  private func tagged(_ id: String) -> ServiceAddress? {
    store.current.service(id, node: "n")?.value.taggedAddresses["consul-virtual"]
  }

  @Test func instancesInTheMeshGetTheAddressOfTheirService() {
    change(1) {
      $0.put(proxy(of: "web"), node: node)
      $0.put(native("api", port: 81), node: node)
      $0.put(native("web", id: "web-2", port: 82), node: node)
      var plain = NodeService()
      plain.service = "plain"
      plain.id = "plain"
      $0.put(plain, node: node)
    }
    #expect(tagged("web-proxy") == ServiceAddress(address: "240.0.0.1", port: 20000))
    #expect(tagged("api") == ServiceAddress(address: "240.0.0.2", port: 81))
    #expect(tagged("web-2") == ServiceAddress(address: "240.0.0.1", port: 82))
    #expect(tagged("plain") == nil)
    #expect(store.current.virtualIP(of: "WEB").value == "240.0.0.1")
    #expect(store.current.virtualIP(of: "plain").value == nil)
  }

  @Test func anAddressIsGivenBackWithTheLastInstanceAndUsedAgain() {
    change(1) {
      $0.put(native("a", id: "a1"), node: node)
      $0.put(native("a", id: "a2"), node: node)
      $0.put(native("b"), node: node)
    }
    change(2) { $0.removeService("a1", node: node) }
    #expect(store.current.virtualIP(of: "a").value == "240.0.0.1")
    change(3) { $0.removeService("a2", node: node) }
    let result = store.current.virtualIP(of: "a")
    #expect(result.value == nil)
    #expect(result.index == 3)
    change(4) {
      $0.put(native("c"), node: node)
      $0.put(native("d"), node: node)
    }
    #expect(store.current.virtualIP(of: "c").value == "240.0.0.1")
    #expect(store.current.virtualIP(of: "d").value == "240.0.0.3")
  }

  @Test func aTerminatingGatewayHasTheAddressesOfTheServicesBehindIt() {
    var instance = NodeService()
    (instance.kind, instance.service, instance.id) = (ServiceKind.terminatingGateway, "out", "out")
    func addresses() -> [String: String]? {
      store.current.service("out", node: "n")?.value.taggedAddresses.mapValues(\.address)
    }
    func link(_ index: UInt64, _ names: [String]) {
      var gateway = TerminatingGateway()
      gateway.common.name = "out"
      gateway.services = names.map { name in
        var service = LinkedService()
        service.name = name
        return service
      }
      store.write { transaction in
        transaction.index = index
        #expect(throws: Never.self) { try transaction.setConfigEntry(ConfigEntry(gateway), datacenter: "dc1") }
      }
    }
    change(1) { $0.put(instance, node: node) }
    #expect(addresses() == [:])
    link(2, ["mail", "billing"])
    #expect(addresses() == ["consul-virtual:mail": "240.0.0.1", "consul-virtual:billing": "240.0.0.2"])
    #expect(store.current.service("out", node: "n")?.value.modifyIndex == 2)
    // The agent knows nothing of them.
    change(3) { $0.put(instance, node: node) }
    #expect(store.current.service("out", node: "n")?.value.modifyIndex == 2)
    link(4, ["billing", "*"])
    #expect(addresses() == ["consul-virtual:billing": "240.0.0.2", "consul-virtual:*": "240.0.0.3"])
    #expect(store.current.virtualIP(of: "mail").value == nil)
    change(5) { transaction in
      #expect(throws: Never.self) {
        try transaction.deleteConfigEntry(.terminatingGateway, "out", datacenter: "dc1")
      }
    }
    #expect(addresses()?.count == 2 && store.current.virtualIP(of: "billing").value == "240.0.0.2")
  }

  @Test func registeringAgainChangesNothing() {
    change(1) { $0.put(native("a"), node: node) }
    change(2) { $0.put(native("a"), node: node) }
    #expect(store.current.service("a", node: "n")?.value.modifyIndex == 1)
    #expect(store.current.virtualIP(of: "a").index == 1)
  }

  @Test(arguments: [
    (UInt32(1), "240.0.0.1"), (256, "240.0.1.0"), (0x0FFF_FFFE, "255.255.255.254"),
  ]) func offsetsAreCountedFromTheBlocksBeginning(offset: UInt32, address: String) throws {
    let value = try #require(VirtualAddressOffset(offset))
    #expect(value.address == address)
    #expect(VirtualAddressOffset(value.mapped) == value)
  }

  @Test func theBlockEndsBeforeTheBroadcastAddress() {
    #expect(VirtualAddressOffset(0x0FFF_FFFE)?.next == nil)
    #expect(VirtualAddressOffset(0) == nil)
    #expect(VirtualAddressOffset(Bytes([1, 2, 3])) == nil)
  }
}
