import Model
import NIOCore
import ProconsulAuthorization
import ProconsulKernel
import ProconsulRoutes

/// `/v1/acl/templated-polic…`: the built-in templates, and the policies that are templates.
enum ACLTemplates {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let options = request.readOptions(exchange)
    @Sendable func show(_ stored: [ACLPolicy]) {
      exchange.json { writer in
        writer.beginObject()
        for template in (PolicyTemplate.all + stored.compactMap(PolicyTemplate.init)).sorted(by: {
          bytewiseLess($0.name, $1.name)
        }) {
          writer.member(template.name)
          template.encodeJSON(&writer)
        }
        writer.endObject()
      }
    }
    exchange.read(PolicyList(), options) { policies in
      let ids = policies.value.filter(\.isTemplate).map(\.id)
      if ids.isEmpty { return show([]) }
      // The exchange tracks one call at a time, and the first call ends only when this closure returns.
      exchange.loop.execute { exchange.read(PolicyBatchRead(ids), options) { show($0.value) } }
    }
  }

  static func readByName(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try find(try name(in: request, api), request, exchange) { template in exchange.json { template.encodeJSON(&$0) } }
  }

  static func preview(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let name = try name(in: request, api)
    let variables = try ACL.decode(ACLTemplatedPolicyVariables.self, request, what: "Failed to decode request body")
    try find(name, request, exchange) { template in
      if let problem = TemplateRules.nameProblem(template, variables) {
        return exchange.fail(.badRequest("The variables do not fit template \(name.goQuoted): \(problem)"))
      }
      let policy = template.policy(variables, datacenters: [])
      exchange.json { policy.encodeJSON(&$0) }
    }
  }

  private static func name(in request: borrowing Request, _ api: API) throws(HTTPError) -> String {
    try ACL.requireEnabled(api)
    if request.suffix.isEmpty { throw .badRequest("The path names no template; see /v1/acl/templated-policies") }
    return request.suffix
  }

  private static func find(
    _ name: String, _ request: borrowing Request, _ exchange: Exchange,
    _ show: @escaping @Sendable (PolicyTemplate) -> Void
  ) throws(HTTPError) {
    if let template = PolicyTemplate.named(name) { return show(template) }
    let unknown = HTTPError.badRequest("There is no template \(name.goQuoted); see /v1/acl/templated-policies")
    guard ACLNames.problem(ofPolicy: name) == nil else { throw unknown }
    exchange.read(PolicyRead(name: name), request.readOptions(exchange)) { answer in
      guard let template = answer.value.flatMap({ PolicyTemplate($0.value) }) else { return exchange.fail(unknown) }
      show(template)
    }
  }
}

extension PolicyTemplate {
  fileprivate func encodeJSON(_ writer: inout JSONWriter) {
    writer.beginObject()
    for (key, value) in [
      ("TemplateName", name), ("Schema", schema), ("Template", template), ("Description", description),
    ] {
      writer.member(key)
      writer.string(value)
    }
    writer.endObject()
  }
}

/// `/v1/internal/acl/authorize`: what the token of the request may do.
enum ACLAuthorize {
  /// The maximum number of permissions in one request.
  private static let limit = 64

  static func authorize(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let options = request.readOptions(exchange)
    let permissions = exchange.permissions
    let json = try request.json(failure: "Failed to decode request body: ")
    let questions: [ACLQuestion]
    do throws(DecodingError) {
      questions = try [ACLQuestion](from: json, DecodingContext(.api))
    } catch {
      throw .badRequest("Failed to decode request body: \(error.apiText("[]structs.ACLAuthorizationRequest"))")
    }
    if questions.count > Self.limit {
      throw .badRequest("Too many permissions to check; send at most \(Self.limit) in one request")
    }
    if !options.datacenter.isEmpty, options.datacenter != api.backend.datacenter {
      return ask(questions, options, api, exchange)
    }
    var answers: [(ACLQuestion, Bool)] = []
    for question in questions {
      do throws(PermissionError) {
        let permission = try Permission(
          resource: question.resource, access: question.access, name: question.segment)
        answers.append((question, permissions.in(question.scope(in: exchange)).authorizer.wouldAllow(permission)))
      } catch {
        throw .badRequest(error.description)
      }
    }
    exchange.json { writer in
      writer.array(answers) { writer, answer in
        writer.beginObject()
        answer.0.encodeJSONMembers(&writer)
        writer.member("Allow")
        writer.bool(answer.1)
        writer.endObject()
      }
    }
  }
}

extension ACLAuthorize {
  /// The token may have different permissions in another datacenter.
  private static func ask(_ questions: [ACLQuestion], _ options: QueryOptions, _ api: API, _ exchange: Exchange) {
    let requests = questions.map { question in
      var request = ACLAuthorizationRequest()
      request.resource = question.resource
      request.segment = question.segment
      request.access = question.access
      request.scope = question.scope(in: exchange)
      return request
    }
    exchange.respond(api.aclServers.authorize(requests, options, on: exchange.loop)) { answers in
      exchange.json { writer in writer.array(answers) { $1.encodeJSON(&$0) } }
    }
  }
}

/// A permission to check.
struct ACLQuestion: Record {
  var resource = ""
  var segment = ""
  var access = ""
  var namespace = ""

  fileprivate func scope(in exchange: Exchange) -> Scope {
    namespace.isEmpty || !exchange.api.hasTenancy ? exchange.scope : exchange.scope.with(namespace: namespace)
  }

  static let schema = Schema<ACLQuestion>("structs.ACLAuthorizationRequest") {
    $0.field("Resource", \.resource)
    $0.field("Segment", \.segment, .omitEmpty)
    $0.field("Access", \.access)
    $0.field("Namespace", \.namespace, .optIn)
  }
}
