import Model
import ProconsulKernel

/// Ids of tokens, policies, roles and rules.
package enum ACLIdentifiers {
  /// Ids with this prefix are reserved for built-in objects.
  static let reservedPrefix = "00000000-0000-0000-0000-0000000000"

  /// Why the id is malformed; nil if it is valid.
  package static func problem(_ id: String, table: String) -> String? {
    UUIDSyntax.problem(of: id).map { "invalid \(table) ID: \($0)" }
  }

  /// Why a token cannot be created with this id.
  static func problem(_ id: String, field: String) -> String? {
    if !Identifier.isValid(id) { return "the token's \(field) is not a UUID: omit it to have one generated" }
    if id.hasPrefix(reservedPrefix) {
      return "the token's \(field) starts with the reserved \(reservedPrefix): choose another one"
    }
    return nil
  }

  package static func unused(_ isTaken: (String) -> Bool) -> String {
    var id: String
    repeat { id = Identifier.random() } while isTaken(id)
    return id
  }
}
