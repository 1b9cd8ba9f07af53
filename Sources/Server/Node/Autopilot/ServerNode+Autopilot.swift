import Model
package import ProconsulKernel
package import ProconsulOperator
import ProconsulRaft
import Synchronization

extension ServerNode {
  /// The health of the servers.
  package var autopilotState: AutopilotState { memberReconciler.currentHealth() }

  // MARK: Raft membership

  /// Removes a server from the Raft configuration.
  package func removePeer(
    id: String, address: String, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    let servers = raft.configuration.servers.servers
    let found = servers.first { id.isEmpty ? $0.address == address : $0.id == id }
    guard let found else {
      let what = id.isEmpty ? "address \"\(address)\"" : "id \"\(id)\""
      return completion(.failure(.rejected("\(what) was not found in the Raft configuration")))
    }
    raft.change(.removeServer(id: found.id)) { result in
      completion(result.map { _ in }.mapError { ServerError($0) })
    }
  }

  /// Transfers leadership.
  ///
  /// - Parameter id: the new leader; "" for the server with the most complete log.
  package func transferLeadership(
    to id: String, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    if !id.isEmpty, !raft.configuration.servers.servers.contains(where: { $0.id == id }) {
      return completion(.failure(.rejected("Could not find address for server id \(id)")))
    }
    raft.transferLeadership(to: id.isEmpty ? nil : id) { result in
      completion(result.mapError { ServerError($0) })
    }
  }
}
