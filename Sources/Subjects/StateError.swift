import Model
import ProconsulMeshRules

/// Why a command could not be applied.
package enum StateError: Error, Equatable, CustomStringConvertible {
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
  /// The ACL bootstrap was already done; `resetIndex` allows another one.
  case bootstrapDone(resetIndex: UInt64)
  case wrongResetIndex(given: UInt64, expected: UInt64)
  case missingPolicy(id: String)
  case missingRole(id: String)
  case missingAuthMethod(name: String)
  /// Another "policy" or "role" has the name.
  case nameTaken(kind: String, name: String)
  case secretTaken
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
    case .missingNode: "Missing node registration"
    case .missingCheck(let id): "Missing check '\(id)' registration"
    case .criticalCheck(let id): "Check '\(id)' is in critical state"
    case .missingSessionID: "Missing Session ID"
    case .unknownService(let id, let check): "Unknown service ID '\(id)' for check ID '\(check)'"
    case .checkOfOtherNode(let check, let node, let request):
      "Node '\(node)' for check '\(check)' doesn't match register request node '\(request)'"
    case .checkWithoutID(let node):
      "failed inserting check on node \"\(node)\": failed health check lookup: index error: "
        + "object is missing a value for this index"
    case .incompleteNode: "failed inserting node: Must provide node"
    case .incompleteService(let node):
      "failed inserting service on node \"\(node)\": Must provide service name (Service.Service)"
    case .nodeNameTaken(let id, let address, let name, let other, let renaming):
      "failed inserting node: Error while renaming Node ID: \"\(id)\"\(renaming ? " (\(address))" : ""): "
        + "Node name \(name) is reserved by node \(other.id) with name \(other.node) (\(other.address))"
    case .lockWithoutSession: "missing session"
    case .invalidSession(let id): "invalid session \"\(id)\""
    case .queryNameTaken(let name): "name '\(name)' aliases an existing query name"
    case .queryNameIsID(let name): "name '\(name)' aliases an existing query ID"
    case .secondEmptyTemplate: "a query template with an empty name already exists"
    case .bootstrapDone(let index): "ACL bootstrap no longer allowed (reset index: \(index))"
    case .wrongResetIndex(let given, let expected):
      "Invalid bootstrap reset index (specified \(given), reset index: \(expected))"
    case .missingPolicy(let id): "No such ACL policy with ID \"\(id)\""
    case .missingRole(let id): "No such ACL role with ID \"\(id)\""
    case .missingAuthMethod(let name): "No such ACL auth method with Name \"\(name)\""
    case .nameTaken(let kind, let name): "A \(kind) with name \(name.goQuoted) already exists"
    case .secretTaken: "Invalid Token: SecretID is already in use"
    case .missingDatacenter: "Missing datacenter of the federation state"
    case .missingMetadataKey: "Missing key of the system metadata"
    case .template(let reason): "failed compiling template: \(reason)"
    case .configEntry(let error): error.description
    case .unknownOperation(let kind, let operation): "Invalid \(kind) operation '\(operation)'"
    case .importedRow(let peer): "rows imported from peer \"\(peer)\" cannot be registered"
    }
  }

  /// The description without the prefix of registrations.
  var reason: String {
    let prefix = "failed inserting node: "
    return description.hasPrefix(prefix) ? String(description.dropFirst(prefix.count)) : description
  }
}
