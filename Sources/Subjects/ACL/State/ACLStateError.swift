import Model
package import ProconsulKernel

/// Why a command about ACLs could not be applied.
package enum ACLStateError: ServerFailure, Equatable, CustomStringConvertible {
  /// The ACL bootstrap was already done; `resetIndex` allows another one.
  case bootstrapDone(resetIndex: UInt64)
  case wrongResetIndex(given: UInt64, expected: UInt64)
  case missingPolicy(id: String)
  case missingRole(id: String)
  case missingAuthMethod(name: String)
  /// Another "policy" or "role" has the name.
  case nameTaken(kind: String, name: String)
  case secretTaken
  case accessorTaken
  case unknownOperation(String)

  package var serverError: ServerError {
    if case .bootstrapDone = self { .permissionDenied(description) } else { .rejected(description) }
  }

  package var description: String {
    switch self {
    case .bootstrapDone(let index): MatchedPhrase.bootstrapDone(resetIndex: index)
    case .wrongResetIndex(let given, let expected):
      "acl-bootstrap-reset contains \(given): write the reset index \(expected) to it"
    case .missingPolicy(let id): "policy \"\(id)\" does not exist"
    case .missingRole(let id): "role \"\(id)\" does not exist"
    case .missingAuthMethod(let name): "auth method \"\(name)\" does not exist"
    case .nameTaken(let kind, let name): "another \(kind) is named \(name.goQuoted): choose a different name"
    case .secretTaken: "the SecretID is already in use: omit it to have one generated"
    case .accessorTaken: "the AccessorID is already in use: omit it to have one generated"
    case .unknownOperation(let operation): "unknown ACL operation '\(operation)'"
    }
  }
}
