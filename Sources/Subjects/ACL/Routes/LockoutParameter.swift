import Model
import ProconsulHTTPServer
package import ProconsulKernel
package import ProconsulRoutes

extension ACL {
  /// The query parameter that requests status 409 instead of a change that removes the last management token.
  package static let keepManagement = "keep-management"

  /// Like `Exchange.write`, with the parameter `keepManagement`.
  package static func write<Write: WriteRequest>(
    _ write: Write, _ request: borrowing Request, _ exchange: Exchange,
    _ answer: @escaping @Sendable (Write.Reply) -> Void
  ) {
    let datacenter = request.datacenter
    var checked = request.query.has(keepManagement) ? write as? any LockoutCheckedWrite : nil
    checked?.keepsManagement = true
    guard let checked = checked as? Write else { return exchange.write(write, datacenter: datacenter, answer) }
    exchange.delegatesToServers()
    exchange.api.backend.write(
      checked, in: exchange.scope, datacenter: datacenter, token: exchange.token, on: exchange.loop
    ) { result in
      switch result {
      case .success(let reply): answer(reply)
      // A leader of an earlier release rejects the unknown field, so retry without it.
      case .failure(.unknownField(name: keepsManagementField, _)):
        exchange.write(write, datacenter: datacenter, answer)
      case .failure(let error): exchange.fail(HTTPError(error))
      }
    }
  }
}
