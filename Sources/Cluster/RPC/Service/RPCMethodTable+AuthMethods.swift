import Model
import ProconsulAuthorization
import ProconsulRequests
import ProconsulServer

extension RPCMethodTable {
  /// Returns the permissions of the request's token in this datacenter.
  mutating func authorize() {
    anyServer("ACL.Authorize") { (request: RemoteACLAuthorizationRequest, call) in
      call.complete(
        Result { () throws(ServerError) in
          RPCList(try request.answers(call.server.requestAccess(request.options.token)))
        })
    }
  }

  /// Auth methods and binding rules, and logins, which need no permission.
  mutating func registerAuthMethods() {
    write(AuthMethodSet.self)
    write(AuthMethodDelete.self)
    read(AuthMethodRead.self)
    read(AuthMethodList.self)
    write(BindingRuleSet.self)
    write(BindingRuleDelete.self)
    read(BindingRuleRead.self)
    read(BindingRuleList.self)
    write(Login.self)
    write(Logout.self)
    write(OIDCAuthURL.self)
    write(OIDCCallback.self)
  }
}
