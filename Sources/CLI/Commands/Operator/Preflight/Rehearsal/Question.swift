import ConsulClient
import Model
import ProconsulDNS

/// A read that both Consul and the copy answer.
struct Question {
  enum Subject {
    case http(APIRequest)
    case dns(DNSQuestion)
  }

  let area: PreflightArea
  /// How the report names the route, such as `GET /v1/health/service/:service`.
  let route: String
  /// How the report names what was asked about.
  let item: String
  var subject: Subject
  var shape = AnswerComparison.Shape.document
  /// Reads whose indexes cover whatever the answer depends on, as far as its own index does not.
  var dependencies: [APIRequest] = []

  /// - Parameter name: replaces the placeholder in `path`, which begins with a colon.
  static func get(
    _ area: PreflightArea, _ path: String, _ name: String = "", with parameters: [(String, String)] = [],
    as shape: AnswerComparison.Shape = .document, after dependencies: [APIRequest] = []
  ) -> Question {
    let segments = path.split(separator: "/", omittingEmptySubsequences: false)
    var request = APIRequest.get(segments.map { $0.hasPrefix(":") ? name : String($0) }.joined(separator: "/"))
    request.query = parameters
    return Question(
      area: area, route: "GET " + path, item: name, subject: .http(request), shape: shape, dependencies: dependencies)
  }

  /// The same question with another token. Only what it may see is compared.
  func asked(by token: Dynamic) -> Question {
    guard case .http(var request) = subject else { return self }
    request.token = token["SecretID"]?.string
    return Question(
      area: .acl, route: route + " with another token", item: "\(item) with \(token["AccessorID"]?.string ?? "")",
      subject: .http(request), shape: .visibility, dependencies: dependencies + APIRequest.permissions(of: token))
  }
}

extension APIRequest {
  static func get(_ path: String) -> APIRequest { APIRequest("GET", path) }

  /// The reads whose indexes cover what a token may do.
  static func permissions(of token: Dynamic) -> [APIRequest] {
    var paths = ["/v1/acl/token/\(token["AccessorID"]?.string ?? "")"]
    paths += (token["Policies"]?.elements ?? []).map { "/v1/acl/policy/\($0["ID"]?.string ?? "")" }
    if token["Roles"]?.isBlank == false { paths += ["/v1/acl/roles", "/v1/acl/policies"] }
    return paths.map(get)
  }
}
