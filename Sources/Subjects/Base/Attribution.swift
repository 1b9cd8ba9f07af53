import Model
import ProconsulACL
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  /// Takes the author from the `Token` field of a command.
  package mutating func attribute(to token: String) {
    guard !token.isEmpty else { return }
    author =
      CommandAuthor(logged: token)
      ?? CommandAuthor(.write, accessorID: tables.aclToken(Secret(token))?.value.accessorID ?? "")
  }
}
