import Model
import NIOCore
import NIOPosix
import ProconsulKernel
import ProconsulSnapshotArchive
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulDNS

/// An agent whose servers run Consul.
@Suite struct ConsulServersTests {
  /// Only supports Consul's methods.
  private final class Servers: Backend {
    let datacenter = "dc1"
    let datacenters = ["dc1"]
    let leaderAddress = ""
    let peerAddresses: [String] = []
    private let node: Row<Node>
    private let instance: ServiceInstance

    init() {
      var node = Node()
      (node.node, node.address) = ("n1", "192.0.2.1")
      var service = NodeService()
      (service.id, service.service, service.address) = ("db1", "db", "192.0.2.9")
      self.node = Row(node)
      instance = ServiceInstance(node: Row(node), service: Row(service), checks: [])
    }

    func query<Query: ReadQuery>(
      _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<ProconsulKernel.Answer<Query.Reply>, ServerError>) -> Void
    ) -> (any PendingQuery)? {
      let reply: Any? =
        switch query {
        case is CatalogNodes: [node]
        case let wanted as CatalogServiceNodes: [instance].filter { $0.service.value.address == wanted.address }
        default: nil
        }
      guard let reply = reply as? Query.Reply else {
        completion(.failure(.rejected("rpc error making call: rpc: can't find method \(Query.method)")))
        return nil
      }
      completion(.success(ProconsulKernel.Answer(value: reply, index: 1)))
      return nil
    }

    func write<Request: WriteRequest>(
      _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
    ) {
      completion(.failure(.noServers))
    }

    func saveSnapshot(
      _ options: QueryOptions, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<ProconsulKernel.Answer<any SnapshotArchiveStream>, ServerError>) -> Void
    ) {
      completion(.failure(.noServers))
    }

    func restoreSnapshot(
      _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
    ) {
      completion(.failure(.noServers))
    }
  }

  @Test(arguments: [("192.0.2.1", "node n1"), ("192.0.2.9", "services db"), ("192.0.2.7", "services ")])
  func addressesHaveNames(address: String, expected: String) throws {
    let found = Mutex("")
    let lookup = CatalogLookup.reverse(try #require(DNSAddress(address)))
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    BackendCatalog(backend: Servers()).find(lookup, CatalogReadOptions(DNSSettings()), on: loop) { answer in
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
