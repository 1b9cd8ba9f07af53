package import Model
import ProconsulAuthorization
package import ProconsulKernel

/// A permission to check.
package struct ACLAuthorizationRequest: Record {
  package var resource = ""
  package var segment = ""
  package var access = ""
  package var scope = Scope.default

  package init() {}

  /// - Throws: `ServerError.invalid` for an unknown resource or access level.
  func permission() throws(ServerError) -> Permission {
    do throws(PermissionError) {
      return try Permission(resource: resource, access: access, name: segment)
    } catch {
      throw .invalid(error.description)
    }
  }

  package static let schema = Schema<ACLAuthorizationRequest>("structs.ACLAuthorizationRequest") {
    $0.field("Resource", \.resource)
    $0.field("Segment", \.segment, .omitEmpty)
    $0.field("Access", \.access)
    $0.scope(\.scope, .optIn)
  }
}

/// A permission with the decision.
package struct ACLAuthorizationResponse: Record {
  package var question = ACLAuthorizationRequest()
  package var allow = false

  package init() {}

  package static let schema = Schema<ACLAuthorizationResponse>("structs.ACLAuthorizationResponse") {
    $0.embed(\.question)
    $0.field("Allow", \.allow)
  }
}

/// Asks a datacenter which of the permissions the request's token has there.
package struct RemoteACLAuthorizationRequest: RPCReadRequest {
  package var requests: [ACLAuthorizationRequest] = []
  package var datacenter = ""
  package var options = RPCQueryOptions()

  package init() {}

  /// The decisions for the caller's token. A nil `access` allows everything.
  package func decisions(_ access: RequestAuthorization?) throws(ServerError) -> [ACLAuthorizationResponse] {
    let reader = try access?.reader()
    var decisions: [ACLAuthorizationResponse] = []
    for question in requests {
      let permission = try question.permission()
      var decision = ACLAuthorizationResponse()
      decision.question = question
      decision.allow = reader?.in(question.scope).wouldAllow(permission) ?? true
      decisions.append(decision)
    }
    return decisions
  }

  package static let schema = Schema<RemoteACLAuthorizationRequest>("structs.RemoteACLAuthorizationRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Requests", \.requests)
    $0.embed(\.options)
  }
}
