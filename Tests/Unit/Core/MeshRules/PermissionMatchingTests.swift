import Model
import Testing

@testable import ProconsulMeshRules

@Suite struct PermissionMatchingTests {
  private static let permissions = """
    [{"Action": "deny", "HTTP": {"PathPrefix": "/admin", "Header": [{"Name": "x-role", "Present": true, "Invert": true}]}},
     {"Action": "allow", "HTTP": {"PathExact": "/health", "Methods": ["GET", "HEAD"]}},
     {"Action": "allow", "HTTP": {"PathRegex": "/v[0-9]+"}},
     {"Action": "allow", "HTTP": {"Header": [{"Name": "x-role", "Exact": "Boss", "IgnoreCase": true}]}},
     {"Action": "deny", "HTTP": {"PathPrefix": "/other", "Header": [{"Name": "x-role", "Prefix": "a", "Invert": true}]}},
     {"Action": "deny", "HTTP": {"PathPrefix": "/staff", "Header": [{"Name": "x-role", "Exact": "guest"}]}}]
    """

  @Test(
    arguments: [
      ("GET", "/admin/users", nil, 0), ("GET", "/admin", "boss", 3), ("GET", "/admin", "clerk", nil),
      ("GET", "/health?verbose", nil, 1), ("POST", "/health", nil, nil), ("GET", "/health/", nil, nil),
      ("GET", "/v12", nil, 2), ("GET", "/v12/a", nil, nil), ("GET", "/other", "clerk", 4), ("GET", "/other", nil, 4),
      ("GET", "/staff", "clerk , guest", 5), ("GET", "/staff", "clerk", nil),
    ] as [(String, String, String?, Int?)])
  func theFirstPermissionThatAppliesDecides(method: String, path: String, role: String?, position: Int?) throws {
    let permissions = try [IntentionPermission](from: Dynamic(json: Array(Self.permissions.utf8)), DecodingContext())
    var request = SampleRequest()
    request.method = method
    request.path = path
    request.headers["X-Role"] = role
    #expect(request.firstMatch(among: permissions) == position)
  }
}
