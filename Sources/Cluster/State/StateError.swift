import Model
import ProconsulMeshRules

/// Why a command or a snapshot could not be applied. Uses Consul's texts where they exist.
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
  /// An unknown command type that is not ignorable.
  case unknownCommand(type: UInt8)
  /// An unknown kind of config entry.
  case unknownKind(String)
  case unknownField(UnknownField)
  case emptyCommand
  case malformedCommand(type: UInt8, MessagePackError)
  /// An invalid protobuf command.
  case malformedMessage(type: UInt8, ProtobufError)
  /// A protobuf command that changes nothing.
  case commandWithoutChange(type: UInt8)
  /// A registration that exceeds the limits for its parts.
  case tooManyParts(String)
  /// An attempt to write an imported object.
  case importedRow(peer: String)
  case snapshot(SnapshotError)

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
    case .unknownCommand(let type): "unknown command type \(type)"
    case .unknownKind(let kind): "unknown kind of config entry \(kind.goQuoted)"
    case .unknownField(let field): field.description
    case .emptyCommand: "empty command"
    case .malformedCommand(let type, let error): "command of type \(type) does not decode: \(error)"
    case .malformedMessage(let type, let error): "command of type \(type) does not decode: \(error)"
    case .commandWithoutChange(let type): "command of type \(type) does not say what it changes"
    case .tooManyParts(let reason): reason
    case .importedRow(let peer): "rows imported from peer \"\(peer)\" cannot be registered"
    case .snapshot(let error): error.description
    }
  }

  /// Whether the command may be valid for another release.
  package var isOfAnotherRelease: Bool {
    switch self {
    case .unknownCommand, .unknownKind, .unknownField: true
    default: false
    }
  }

  /// Advice for operators whose log contains such a command.
  package var advice: String {
    if case .unknownCommand(let type) = self, type == Command.enterpriseArea || type >= SnapshotRecord.firstEnterprise {
      return "It belongs to Consul Enterprise, whose servers cannot be in one cluster with this one."
    }
    return "A server of another release wrote it. Nothing is lost: install a release that knows it, "
      + "and start this server again on the same data directory."
  }

  /// The description without the prefix of registrations.
  var reason: String {
    let prefix = "failed inserting node: "
    return description.hasPrefix(prefix) ? String(description.dropFirst(prefix.count)) : description
  }
}

/// Why a snapshot could not be read.
package enum SnapshotError: Error, Equatable, CustomStringConvertible {
  case malformed(offset: Int, MessagePackError)
  /// The stream ends within a record.
  case truncated(offset: Int)
  case unknownRecord(type: UInt8)
  case enterpriseRecord(type: UInt8)
  case unknownField(UnknownField)
  /// An object refers to a missing one.
  case inconsistent(String)

  package var description: String {
    switch self {
    case .malformed(let offset, let error): "snapshot record at byte \(offset) does not decode: \(error)"
    case .truncated(let offset): "snapshot ends within the record at byte \(offset)"
    case .unknownRecord(let type): "Unrecognized msg type \(type)"
    case .enterpriseRecord(let type):
      "msg type <\(type)> is a Consul Enterprise log entry. Consul OSS cannot restore it"
    case .unknownField(let field):
      "\(field): the snapshot is of another release, and would mean something else without it. "
        + "Remove what uses the field there, and take another snapshot"
    case .inconsistent(let reason): reason
    }
  }
}
