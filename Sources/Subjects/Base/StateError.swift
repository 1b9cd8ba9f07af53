package import Model
package import ProconsulKernel
package import ProconsulMeshRules

/// Why a command could not be applied.
package enum StateError: ServerFailure, Equatable, CustomStringConvertible {
  case missingNode
  case missingCheck(id: String)
  case criticalCheck(id: String)
  case missingSessionID
  case unknownService(id: String, check: String)
  case checkOfOtherNode(check: String, node: String, request: String)
  case checkWithoutID(node: String)
  /// A registration without a node name, or of a service without a name or an id.
  case incompleteNode
  case incompleteService(node: String)
  /// The name belongs to another live node. `renaming` tells whether an existing node tried to take it.
  case nodeNameTaken(id: String, address: String, name: String, by: Node, renaming: Bool)
  case lockWithoutSession
  case invalidSession(id: String)
  case queryNameTaken(name: String)
  case queryNameIsID(name: String)
  case secondEmptyTemplate
  /// A federation state without a datacenter.
  case missingDatacenter
  case missingMetadataKey
  /// An invalid template of a prepared query, with a description.
  case template(String)
  case configEntry(ConfigEntryError)
  case unknownOperation(kind: String, operation: String)
  /// An attempt to write an imported object.
  case importedRow(peer: String)

  package var description: String {
    switch self {
    case .missingNode: MatchedPhrase.Recorded.missingNode
    case .missingCheck(let id): "check '\(id)' is not registered on the node: register it, or omit it from the session"
    case .criticalCheck(let id): "check '\(id)' is critical: wait until it recovers, or omit it from the session"
    case .missingSessionID: "the session has no ID"
    case .unknownService(let id, let check):
      "\(MatchedPhrase.unknownServiceID) '\(id)': register the service before its check '\(check)'"
    case .checkOfOtherNode(let check, let node, let request):
      "check '\(check)' names node '\(node)': omit its Node, or use '\(request)'"
    case .checkWithoutID(let node):
      "a check on node \"\(node)\" has no ID: set CheckID or Name"
    case .incompleteNode: "\(MatchedPhrase.nodeRejected): \(MatchedPhrase.Recorded.nodeRequired)"
    case .incompleteService(let node):
      "a service on node \"\(node)\" has no name: set Service.Service"
    case .nodeNameTaken(let id, let address, let name, let other, let renaming):
      "\(MatchedPhrase.nodeRejected): node \"\(id)\"\(renaming ? " (\(address))" : "") cannot take the name \(name), "
        + "which is reserved by node \(other.id) (\(other.address)): choose another name, or deregister \(other.node)"
    case .lockWithoutSession: MatchedPhrase.Recorded.missingSession
    case .invalidSession(let id): "\(MatchedPhrase.invalidSession) \"\(id)\""
    case .queryNameTaken(let name): "another query is named '\(name)': choose a different name"
    case .queryNameIsID(let name): "'\(name)' is the ID of another query: choose a different name"
    case .secondEmptyTemplate: "another template already matches all names: give this one a Name"
    case .missingDatacenter: "the federation state has no datacenter"
    case .missingMetadataKey: "the system metadata entry has no key"
    case .template(let reason): "invalid template: \(reason)"
    case .configEntry(let error): error.description
    case .unknownOperation(let kind, let operation): "unknown \(kind) operation '\(operation)'"
    case .importedRow(let peer): "rows imported from peer \"\(peer)\" cannot be registered"
    }
  }

  package var serverError: ServerError {
    switch self {
    case .incompleteNode, .nodeNameTaken: .nodeRefused(description)
    case .unknownService: .unknownService(description)
    default: .rejected(description)
    }
  }

  /// The description without the prefix of registrations.
  var reason: String { String(description.trimmingPrefix("\(MatchedPhrase.nodeRejected): ")) }
}
