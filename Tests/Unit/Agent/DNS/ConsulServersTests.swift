import Model
import NIOCore
import NIOPosix
import ProconsulBackendTestSupport
import ProconsulKernel
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulDNS

/// An agent whose servers run Consul.
@Suite(.exclusive) struct ConsulServersTests {
  /// Only supports Consul's methods.
  private let servers = ScriptedBackend(()) { _, call in
    var node = Node()
    (node.node, node.address) = ("n1", "192.0.2.1")
    var service = NodeService()
    (service.id, service.service, service.address) = ("db1", "db", "192.0.2.9")
    let instance = ServiceInstance(node: Row(node), service: Row(service), checks: [])
    switch call.query {
    case is CatalogNodes: return .success([Row(node)])
    case let wanted as CatalogServiceNodes:
      return .success([instance].filter { $0.service.value.address == wanted.address })
    default:
      return .failure(.unknownMethod("rpc error making call: rpc: can't find method \(type(of: call.query).method)"))
    }
  }

  @Test(arguments: [("192.0.2.1", "node n1"), ("192.0.2.9", "services db"), ("192.0.2.7", "services ")])
  func addressesHaveNames(address: String, expected: String) throws {
    let found = Mutex("")
    let lookup = CatalogLookup.reverse(try #require(DNSAddress(address)))
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    BackendCatalog(backend: servers).find(lookup, CatalogReadOptions(DNSSettings()), on: loop) { answer in
      let text =
        switch answer {
        case .node(let node): "node \(node.value.node)"
        case .reverseServices(let services): "services \(services.map(\.value.service).joined(separator: " "))"
        default: "\(answer)"
        }
      found.withLock { $0 = text }
    }
    #expect(found.withLock { $0 } == expected)
  }
}
