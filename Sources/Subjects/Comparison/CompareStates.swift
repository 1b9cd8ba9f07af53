package import Model
import ProconsulAuthorization
package import ProconsulKernel

/// Asks the leader to compare the states of the servers now.
package struct CompareStates: DescribedWrite {
  package static let method = "Operator.CompareStates"

  /// Whether the followers that differ from the majority get a snapshot.
  package var repairs = false

  package init() {}

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<StateComparison> {
    try context.require(.operatorWrite)
    guard let comparer = context.components[(any StateComparing).self] else { throw .noLeader }
    return .work { [repairs] in comparer.compare(repairing: repairs, $0) }
  }

  package typealias Response = StateComparison
  package static let arguments = describe("CompareStatesRequest") { $0.field("Repair", \.write.repairs) }
}

package protocol StateComparing: Sendable {
  /// - Parameter completion: runs on any thread.
  func compare(repairing: Bool, _ completion: @escaping @Sendable (Result<StateComparison, ServerError>) -> Void)
}

/// How the state of each server compares with that of the others.
package struct StateComparison: Record {
  package enum Status: String, Sendable {
    case equal
    /// The server's state differs from the state of a majority of the voters.
    case differs
    /// The servers differ, and no majority agrees.
    case disputed
    case skipped
  }

  package struct Server: Record {
    package var id = ""
    package var node = ""
    package var status = ""
    /// The tables that differ, by the names that `consul snapshot inspect` uses.
    package var tables: [String] = []
    /// Why the server was skipped.
    package var reason = ""

    package init() {}

    package static let schema = Schema<Server>("ComparedServer") {
      $0.field("ID", \.id)
      $0.field("Node", \.node)
      $0.field("Status", \.status)
      $0.field("Tables", \.tables, .neverNil)
      $0.field("Reason", \.reason, .omitEmpty)
    }
  }

  /// The log index at which the states were compared; 0 if all servers were skipped.
  package var index: UInt64 = 0
  package var servers: [Server] = []

  package init() {}

  package func servers(_ status: Status) -> [Server] { servers.filter { $0.status == status.rawValue } }

  package static let schema = Schema<StateComparison>("StateComparison") {
    $0.field("Index", \.index)
    $0.field("Servers", \.servers, .neverNil)
  }
}
