package import Model
package import NIOCore
import ProconsulACL
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulRaft
package import ProconsulStore

/// A server in memory that answers reads from one state, and refuses writes.
///
/// It belongs to no Raft configuration and has no transport. It therefore never becomes a leader, and no leader task
/// can change the state or contact anything that the state names.
package final class FrozenServer: Backend {
  private static let refusal = ServerError.permissionDenied("this is a read-only copy of a snapshot")

  private let node: ServerNode

  /// - Parameters:
  ///   - index: the Raft index of the snapshot.
  ///   - tokens: are added if the state lacks them. A secondary datacenter may leave its tokens to the primary one.
  package init(
    _ state: RestoredState, index: UInt64, tokens: [ACLToken], settings: ServerNode.Settings, on loop: any EventLoop
  ) throws {
    let options = RaftOptions(id: settings.member.name, address: settings.member.address, logger: settings.logger)
    node = try ServerNode(settings: settings, raftOptions: options, storage: .memory(), loop: loop)
    node.serverTasks.replaceState(with: state, snapshotIndex: index)
    var request = ACLTokenBatchSetRequest()
    request.tokens = tokens.filter { state.snapshot.aclTokenRow(secret: $0.secretID) == nil }
    request.allowMissingLinks = true
    if !request.tokens.isEmpty {
      _ = node.store.write { $0.apply(Command(AccessControlCommand.setTokens(request)), index: state.lastIndex + 1) }
    }
    node.hasCaughtUp.set()
  }

  /// Nil without ACLs.
  package var access: (any AuthorizerResolver)? { node.tokens }
  package var datacenter: String { node.datacenter }
  package var datacenters: [String] { node.datacenters }
  /// Clients wait until there is a leader, so this server presents itself as one.
  package var leaderAddress: String { "\(node.settings.member.address):\(node.settings.member.port)" }
  package var peerAddresses: [String] { [leaderAddress] }

  /// The state never changes, so a stale read satisfies every consistency mode.
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    var options = options
    options.consistency = .stale
    return node.query(query, options, on: loop) { result in
      completion(
        result.map { answer in
          var answer = answer
          answer.knownLeader = true
          return answer
        })
    }
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) { completion(.failure(Self.refusal)) }

  package func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) { completion(.failure(Self.refusal)) }

  package func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) { completion(.failure(Self.refusal)) }
}
