import Model
import ProconsulAuthorization
import ProconsulKernel

/// A right that somebody asks about.
package struct ACLAuthorizationRequest: Record {
  package var resource = ""
  package var segment = ""
  package var access = ""

  package init() {}

  /// - Throws: `ServerError.invalid` for a resource or an access that there is not.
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
  }
}

/// The same with the answer.
package struct ACLAuthorizationResponse: Record {
  package var question = ACLAuthorizationRequest()
  package var allow = false

  package init() {}

  package static let schema = Schema<ACLAuthorizationResponse>("structs.ACLAuthorizationResponse") {
    $0.embed(\.question)
    $0.field("Allow", \.allow)
  }
}

/// Asks a datacenter what the token of the request may do there.
package struct RemoteACLAuthorizationRequest: RPCReadRequest {
  package var requests: [ACLAuthorizationRequest] = []
  package var datacenter = ""
  package var options = RPCQueryOptions()

  package init() {}

  /// The answers, for who asks; nil where everybody may do everything.
  package func answers(_ access: RequestAuthorization?) throws(ServerError) -> [ACLAuthorizationResponse] {
    let reader = try access?.reader()
    var answers: [ACLAuthorizationResponse] = []
    for question in requests {
      let permission = try question.permission()
      var answer = ACLAuthorizationResponse()
      answer.question = question
      answer.allow = reader?.allows(permission) ?? true
      answers.append(answer)
    }
    return answers
  }

  package static let schema = Schema<RemoteACLAuthorizationRequest>("structs.RemoteACLAuthorizationRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Requests", \.requests)
    $0.embed(\.options)
  }
}
