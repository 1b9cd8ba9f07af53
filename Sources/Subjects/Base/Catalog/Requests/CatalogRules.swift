import Model
import ProconsulKernel

/// Validates catalog records before they are committed, for registrations and transactions alike.
enum CatalogRules {
  static func checkNodeID(_ id: String) throws(ServerError) {
    guard !id.isEmpty, !Identifier.isValid(id) else { return }
    if id.utf8.count != 36 { throw .invalid(MatchedPhrase.Recorded.nodeIDLength) }
    throw .invalid("the node ID is not a UUID: correct it, or omit it")
  }

  /// Validates a service and fills in its default id and weights.
  static func complete(_ service: inout NodeService) throws(ServerError) {
    if service.service.isEmpty {
      throw .invalid("the service has no name: set Service.Service")
    }
    if service.id.isEmpty { service.id = service.service }
    // The unspecified address is not reachable.
    if ["0.0.0.0", "::", "[::]"].contains(service.address) {
      throw .invalid(MatchedPhrase.Recorded.invalidServiceAddress)
    }
    if let problem = service.problemText { throw .invalid(problem) }
    if service.weights == nil { service.weights = Weights() }
  }
}
