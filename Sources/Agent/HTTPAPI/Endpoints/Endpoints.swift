import ProconsulRoutes
import ProconsulSubjects

extension Endpoints {
  /// The whole API.
  static let all: [Endpoint] =
    Subjects.endpoints + events + snapshots + status + agent + agentServices + agentChecks + agentHealth + internalUI
    + interface + operations
}
