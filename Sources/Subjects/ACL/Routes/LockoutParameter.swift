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
    var checked = request.query.has(keepManagement) ? write as? any LockoutCheckedWrite : nil
    checked?.keepsManagement = true
    exchange.write(checked as? Write ?? write, datacenter: request.datacenter, answer)
  }
}
