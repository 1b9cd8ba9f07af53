package import Model
package import NIOCore

/// The backend of an agent that knows no servers: every call fails with an error that says so.
package struct NoServers: Backend {
  package let datacenter: String

  package init(datacenter: String) { self.datacenter = datacenter }

  package var datacenters: [String] { [] }
  package var leaderAddress: String { "" }
  package var peerAddresses: [String] { [] }

  @discardableResult
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    completion(.failure(.noServers))
    return nil
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    completion(.failure(.noServers))
  }

  package func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) {
    completion(.failure(.noServers))
  }

  package func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    completion(.failure(.noServers))
  }
}
