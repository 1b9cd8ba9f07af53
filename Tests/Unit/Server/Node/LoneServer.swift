import Model
import NIOCore
import NIOPosix
import ProconsulRaft
import ProconsulSubjectTestSupport

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// A server that leads a cluster of itself, without a port.
final class LoneServer: Sendable {
  let node: ServerNode
  private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()

  /// Keeps its log in `folder`, or nothing on disk.
  init(in folder: String? = nil, log: LogLines = LogLines(), build: String = "1.21.4:1") async throws {
    let member = ClusterMember(
      name: "s1", address: "127.0.0.1", port: 8301,
      tags: ["role": "consul", "dc": "dc1", "id": "a", "port": "8300", "vsn": "2", "build": build])
    let settings = RaftSettings(
      heartbeatTimeout: .milliseconds(20), electionTimeout: .milliseconds(20), leaderLeaseTimeout: .milliseconds(20))
    var server = ServerNode.Settings(datacenter: "dc1", member: member, logger: log.logger)
    server.dataDirectory = folder
    node = try ServerNode(
      settings: server,
      raftOptions: RaftOptions(
        id: "a", address: "127.0.0.1:8300", settings: settings,
        snapshots: folder == nil ? .inMemory : SnapshotPolicy(),
        bootstrap: RaftConfiguration(servers: [RaftServer(id: "a", address: "127.0.0.1:8300")]), logger: log.logger),
      storage: try folder.map { try .open(dataDirectory: $0) } ?? .memory(), loop: loop)
    // Waits until it leads: a write that is refused before is tried again.
    while (try? await node.put("started", "yes", on: loop)) == nil { await Task.yield() }
  }

  func put(_ key: String, _ value: String) async throws { _ = try await node.put(key, value, on: loop) }

  func register(_ request: RegisterRequest) async throws { try await node.write(CatalogRegister(request), on: loop) }

  func value(_ key: String) -> String? {
    node.store.current.kvEntry(key).value.map { String(decoding: $0.value.value.bytes, as: UTF8.self) }
  }

  func archive() async throws -> [UInt8] { try await node.archive(on: loop) }

  func restore(_ archive: [UInt8]) async throws { try await node.restore(archive, on: loop) }
}
