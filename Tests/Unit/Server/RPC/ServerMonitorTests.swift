import NIOCore
import NIOPosix
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulRPC

@Suite(.exclusive) struct ServerMonitorTests {
  @Test func `A client probes less often as soon as it knows that the cluster is large`() {
    let group = MultiThreadedEventLoopGroup.singleton
    let backend = ClusterBackend(
      datacenter: "dc1", servers: ServerList(["a", "b", "c"]), client: RPCClient(group: group))
    let nodes = Atomic(1)
    backend.startRebalancing(on: group.next()) { nodes.load(ordering: .relaxed) }
    #expect(backend.monitor.interval == .milliseconds(500))
    #expect(backend.monitor.timeout == .seconds(1))
    nodes.store(6000, ordering: .relaxed)
    #expect(backend.monitor.interval == .seconds(8))
    #expect(backend.monitor.timeout == .seconds(3))
  }
}
