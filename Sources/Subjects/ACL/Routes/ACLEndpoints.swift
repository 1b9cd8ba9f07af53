import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
package import ProconsulRoutes

/// `/v1/acl/`: tokens, policies, roles and what belongs to them.
extension Endpoints {
  private static let read = Route.Authorization.requires { _, _ in .aclRead }
  private static let write = Route.Authorization.requires { _, _ in .aclWrite }

  static let accessControl: [Endpoint] =
    [
      Endpoint(
        "/v1/acl/bootstrap", [],
        Route(
          .put, .open, in: .datacenter, ACL.bootstrap,
          doc: .init("Creates the first management token; works only once."))),
      Endpoint(
        "/v1/acl/replication", [],
        Route(
          .get, .open, in: .datacenter, ACL.replication,
          doc: .init("Shows the status of ACL replication from the primary datacenter."))),
      Endpoint(
        "/v1/internal/acl/authorize", [],
        Route(
          .post, .handler, in: .namespace, ACLAuthorize.authorize,
          doc: .init("Checks up to 64 permissions for the request's token."))),
      Endpoint(
        "/v1/acl/explain", [],
        Route(
          .post, .handler, in: .namespace, ACLExplain.explain,
          doc: .init(
            "Explains why a token has or lacks a permission.", needs: "acl:read to name a token by its accessor",
            isAddition: true))),
      Endpoint(
        "/v1/acl/dry-run", [],
        Route(
          .get, read, in: .datacenter, ACLDryRun.list,
          doc: .init(
            "Lists the requests that would have been denied without `acl.dry_run`.", needs: "acl:read", isAddition: true
          ))),
    ] + tokens + policies + roles + templates + authMethods + logins

  private static let tokens: [Endpoint] = [
    Endpoint(
      "/v1/acl/tokens", .metaOnFailure,
      Route(
        .get, read, in: .namespaceOrAll, ACLTokens.list,
        doc: .init(
          "Lists tokens, narrowed by at most one parameter.", needs: "acl:read",
          parameters: ["policy", "role", "servicename", "authmethod", "authmethod-ns", "filter"]))),
    Endpoint(
      "/v1/acl/token", [],
      Route(.put, write, in: .namespace, ACLTokens.create, doc: .init("Creates a token.", needs: "acl:write"))),
    Endpoint(
      "/v1/acl/token/self", .metaOnFailure,
      Route(.get, .open, in: .datacenter, ACLTokens.readSelf, doc: .init("Shows the request's own token."))),
    Endpoint(
      "/v1/acl/token/", [.metaOnFailure, .essentialDeletes],
      Route(
        .get, read, in: .namespace, ACLTokens.read,
        doc: .init(
          "Shows a token; with `expanded`, also its policies and roles.", suffix: ":accessor", needs: "acl:read",
          parameters: ["expanded"])),
      Route(
        .put, write, in: .namespace, ACLTokens.update,
        doc: .init(
          "Updates a token, or copies it if the path ends in `/clone`.", suffix: ":accessor", needs: "acl:write",
          parameters: [ACL.keepManagement])),
      Route(
        .delete, write, in: .namespace, unknownToken: ACLTokens.nothingToDelete, ACLTokens.delete,
        doc: .init("Deletes a token.", suffix: ":accessor", needs: "acl:write", parameters: [ACL.keepManagement]))),
    Endpoint(
      "/v1/acl/recording/", [],
      Route(
        .put, write, in: .namespace, ACLTokens.record,
        doc: .init(
          "Starts a new recording of the permissions that a token uses.", suffix: ":accessor", needs: "acl:write",
          isAddition: true)),
      Route(
        .delete, write, in: .namespace, ACLTokens.record,
        doc: .init(
          "Stops recording the permissions that a token uses, and keeps the result.", suffix: ":accessor",
          needs: "acl:write",
          isAddition: true))),
  ]

  private static let policies =
    collection(ACLPolicies.self, "/v1/acl/policies", "/v1/acl/policy", traits: .essentialUpdates) + [
      byName(ACLPolicies.self, "/v1/acl/policy/name/")
    ]
  private static let roles =
    collection(ACLRoles.self, "/v1/acl/roles", "/v1/acl/role") + [byName(ACLRoles.self, "/v1/acl/role/name/")]
  private static let authMethods =
    collection(ACLAuthMethods.self, "/v1/acl/auth-methods", "/v1/acl/auth-method")
    + collection(ACLBindingRules.self, "/v1/acl/binding-rules", "/v1/acl/binding-rule")

  /// - Parameter traits: the traits of the endpoint for a single item.
  private static func collection<Items: ACLCollection>(
    _ items: Items.Type, _ all: String, _ one: String, traits: Endpoint.Traits = []
  ) -> [Endpoint] {
    [
      Endpoint(
        all, .metaOnFailure,
        Route(
          .get, read, in: .namespaceOrAll, Items.list,
          doc: .init("Lists all \(Items.plural).", needs: "acl:read", parameters: Items.listParameters))),
      Endpoint(
        one, [],
        Route(
          .put, write, in: .namespace, Items.create,
          doc: .init("Creates \(Items.article) \(Items.noun).", needs: "acl:write"))),
      Endpoint(
        "\(one)/", traits.union(.metaOnFailure),
        Route(
          .get, read, in: .namespace, Items.read,
          doc: .init(
            "Shows \(Items.article) \(Items.noun).", suffix: ":\(Items.keyName.lowercased())", needs: "acl:read")),
        Route(
          .put, write, in: .namespace, Items.update,
          doc: .init(
            "Updates \(Items.article) \(Items.noun).", suffix: ":\(Items.keyName.lowercased())", needs: "acl:write",
            parameters: Items.Change.self is any LockoutCheckedWrite.Type ? [ACL.keepManagement] : [])),
        Route(
          .delete, write, in: .namespace, unknownToken: Items.nothingToDelete, Items.delete,
          doc: .init(
            "Deletes \(Items.article) \(Items.noun).", suffix: ":\(Items.keyName.lowercased())", needs: "acl:write",
            parameters: Items.Deletion.self is any LockoutCheckedWrite.Type ? [ACL.keepManagement] : []))),
    ]
  }

  private static func byName<Items: NamedACLCollection>(_ items: Items.Type, _ path: String) -> Endpoint {
    Endpoint(
      path, .metaOnFailure,
      Route(
        .get, read, in: .namespace, Items.readByName,
        doc: .init("Shows \(Items.article) \(Items.noun) by name.", suffix: ":name", needs: "acl:read")))
  }

  private static let logins: [Endpoint] = [
    Endpoint(
      "/v1/acl/login", [],
      Route(
        .post, .open, in: .namespace, ACLLogin.login,
        doc: .init("Exchanges an auth method's bearer token for an ACL token."))),
    Endpoint(
      "/v1/acl/logout", [],
      Route(
        .post, .open, in: .datacenter, ACLLogin.logout,
        doc: .init("Deletes the request's token, which must come from a login."))),
    Endpoint(
      "/v1/acl/oidc/auth-url", [],
      Route(
        .post, .open, in: .namespace, ACLLogin.authURL,
        doc: .init("Starts an OIDC login and returns the provider's URL.", isAddition: true))),
    Endpoint(
      "/v1/acl/oidc/callback", [],
      Route(
        .post, .open, in: .namespace, ACLLogin.callback,
        doc: .init("Completes an OIDC login and returns a token.", isAddition: true))),
  ]

  private static let templates: [Endpoint] = [
    Endpoint(
      "/v1/acl/templated-policies", [],
      Route(.get, read, in: .namespace, ACLTemplates.list, doc: .init("Lists the policy templates.", needs: "acl:read"))
    ),
    Endpoint(
      "/v1/acl/templated-policy/name/", [],
      Route(
        .get, read, in: .namespace, ACLTemplates.readByName,
        doc: .init("Shows a policy template.", suffix: ":name", needs: "acl:read"))
    ),
    Endpoint(
      "/v1/acl/templated-policy/preview/", [],
      Route(
        .post, read, in: .namespace, ACLTemplates.preview,
        doc: .init("Renders a policy template with the variables in the body.", suffix: ":name", needs: "acl:read"))),
  ]
}

package enum ACL {
  /// All of `/v1/acl/` requires ACLs to be enabled.
  package static func requireEnabled(_ api: API) throws(HTTPError) {
    if !api.settings.aclEnabled { throw HTTPError(.unauthorized, MatchedPhrase.aclDisabled) }
  }

  /// The record in the body.
  ///
  /// - Parameter what: the first words of an error (`Token decoding failed: …`).
  static func decode<Value: Record>(
    _ type: Value.Type, _ request: borrowing Request, what: String
  ) throws(HTTPError) -> Value {
    let failure = what.hasPrefix("Failed") ? "\(what): " : "\(what) decoding failed: "
    let json = try request.json(failure: failure)
    do throws(DecodingError) {
      return try Value(from: json, request.context(DecodingContext(.api, refusesUnknown: true)))
    } catch {
      if case .unknownField(_, let name) = error, let feature = unsupportedFeature(name) {
        throw .badRequest("\(failure)\(error). \(feature) are not supported; remove the field")
      }
      throw .badRequest(failure + error.apiText(Value.schema.name))
    }
  }

  private static func unsupportedFeature(_ field: String) -> String? {
    switch field.lowercased() {
    case "namespace": "Namespaces"
    case "partition": "Partitions"
    default: nil
    }
  }

  static func bootstrap(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireEnabled(api)
    var body = ACLBootstrapBody()
    if request.body.readableBytes > 0 { body = try decode(ACLBootstrapBody.self, request, what: "Request") }
    exchange.write(ACLBootstrap(secret: body.bootstrapSecret), datacenter: request.datacenter) { token in
      exchange.json { writer in
        writer.beginObject()
        // The secret's field name in early releases.
        writer.member("ID")
        token.secretID.encodeJSON(&writer, [])
        token.encodeJSONMembers(&writer)
        writer.endObject()
      }
    }
  }

  /// The status of ACL replication, which only the leader knows.
  static func replication(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireEnabled(api)
    var options = request.readOptions(exchange)
    options.minIndex = 0
    options.consistency = .leaseBased
    exchange.respond(api.aclServers.replicationStatus(options, on: exchange.loop)) { status in
      exchange.json { status.encodeJSON(&$0) }
    }
  }
}

/// The optional body of a bootstrap request.
struct ACLBootstrapBody: Record {
  var bootstrapSecret = Secret()

  static let schema = Schema<ACLBootstrapBody>("structs.ACLInitialTokenBootstrapRequest") {
    $0.field("BootstrapSecret", \.bootstrapSecret)
  }
}
