import Basics
import Crypto
package import ProconsulCodec
package import ProconsulOutbound

/// Signs requests with AWS credentials (AWS Signature Version 4), for logins with an AWS role.
package struct AWSRequestSigner: Sendable {
  package var accessKeyID: String
  package var secretAccessKey: Secret
  /// The session token of temporary credentials; "" for those of a user.
  package var sessionToken: Secret
  package var region: String
  package var endpoints: AWSEndpoints

  /// The default region.
  static let usualRegion = "us-east-1"

  /// - Parameter region: "" for the default region.
  package init(
    accessKeyID: String, secretAccessKey: Secret, sessionToken: Secret, region: String, endpoints: AWSEndpoints
  ) {
    self.endpoints = endpoints
    self.accessKeyID = accessKeyID
    self.secretAccessKey = secretAccessKey
    self.sessionToken = sessionToken
    self.region = region.isEmpty ? Self.usualRegion : region
  }

  /// A signed request.
  struct Signed: Sendable {
    var url: String
    var body: String
    var headers: [(name: String, value: String)]

    var headersJSON: String {
      Dynamic.object(DynamicObject(headers.map { (key: $0.name, value: .array([.string($0.value)])) })).json
    }
  }

  /// Signs a POST of a form.
  ///
  /// - Parameter endpoint: `https://host/`
  func sign(
    _ body: String, to endpoint: String, service: String, region: String, more: [(name: String, value: String)],
    now: Timestamp
  ) -> Signed {
    let host = WebAddress(splitting: endpoint)?.authority ?? String(endpoint.prefix { $0 != "/" })
    let usual = [(name: "Content-Type", value: "application/x-www-form-urlencoded"), (name: "Host", value: host)]
    let headers = usual.filter { usual in !more.contains { $0.name == usual.name } }
    let request = Unsigned(method: "POST", path: "/", query: "", bodyHash: Self.hash(Array(body.utf8)))
    return Signed(
      url: "https://\(host)/", body: body,
      headers: signed(request, headers, more: more, service: service, region: region, now: now))
  }

  /// What a signature covers besides the headers. Path and query are in their canonical form.
  struct Unsigned {
    var method: String
    var path: String
    var query: String
    var bodyHash: String
  }

  static func hash(_ bytes: [UInt8]) -> String { Hexadecimal.text(SHA256.hash(data: bytes)) }

  /// The headers, the date, `more` headers and the signature.
  func signed(
    _ request: Unsigned, _ headers: [(name: String, value: String)], more: [(name: String, value: String)],
    service: String, region: String, now: Timestamp
  ) -> [(name: String, value: String)] {
    // 2026-11-21T19:30:00Z → 20261121T193000Z
    let digits = Timestamp(seconds: now.seconds).description.filter { $0 != "-" && $0 != ":" }
    let day = String(digits.prefix(8))
    var headers = headers + [("X-Amz-Date", digits)] + more
    if !sessionToken.isEmpty { headers.append(("X-Amz-Security-Token", sessionToken.revealed)) }
    let sorted = headers.map { (name: $0.name.lowercased(), value: $0.value) }.sorted { bytewiseLess($0.name, $1.name) }
    let names = sorted.map(\.name).joined(separator: ";")
    let lines = sorted.map { "\($0.name):\($0.value.trimmedBlanks)\n" }.joined()
    let canonical = [request.method, request.path, request.query, lines, names, request.bodyHash].joined(
      separator: "\n")
    let scope = "\(day)/\(region)/\(service)/aws4_request"
    let text = "AWS4-HMAC-SHA256\n\(digits)\n\(scope)\n\(Self.hash(Array(canonical.utf8)))"
    var key = SymmetricKey(data: Array("AWS4\(secretAccessKey.revealed)".utf8))
    for part in [day, region, service, "aws4_request"] {
      key = SymmetricKey(data: HMAC<SHA256>.authenticationCode(for: Array(part.utf8), using: key))
    }
    let signature = Hexadecimal.text(HMAC<SHA256>.authenticationCode(for: Array(text.utf8), using: key))
    let authorization =
      "AWS4-HMAC-SHA256 Credential=\(accessKeyID)/\(scope), SignedHeaders=\(names), Signature=\(signature)"
    return headers + [("Authorization", authorization)]
  }

  // MARK: Bearer tokens

  package struct Options: Sendable {
    /// "" for the AWS endpoints of the region.
    package var stsEndpoint = ""
    package var iamEndpoint = ""
    /// The auth method's value for `X-Consul-IAM-ServerID`; "" for none.
    package var serverID = ""
    /// Whether to include a request for the role or user, for auth methods that use its path and tags.
    package var includesEntity = false

    package init() {}
  }

  /// Creates a bearer token. With `includesEntity`, first queries AWS for the owner of the credentials.
  package func bearerToken(_ options: Options, now: Timestamp) -> ProviderFlow<Secret> {
    let endpoint = options.stsEndpoint.isEmpty ? AWSPartition.stsURL(region: region) : options.stsEndpoint
    guard options.includesEntity else { return .done(token(endpoint, options, entity: [], now: now)) }
    // The token names the public endpoint, which servers accept. This request uses the STS endpoint that is configured
    // for this machine.
    let own = options.stsEndpoint.isEmpty ? self.endpoint(of: "sts") : endpoint
    let request = request(Self.identityForm, to: own, service: "sts", headers: [], now: now)
    return ProviderFlow.askingAWS(request).map { (response) throws(ProviderError) in
      guard response.status == 200 else {
        throw .provider("sts:GetCallerIdentity failed: \(AWSErrorResponse.reason(response))")
      }
      let caller = try AWSCaller(xml: response.body)
      return token(endpoint, options, entity: entityHeaders(caller.name, options, now: now), now: now)
    }
  }

  private static let identityForm = "Action=GetCallerIdentity&Version=2011-06-15"

  private func identityRequest(_ endpoint: String, more: [(name: String, value: String)], now: Timestamp) -> Signed {
    sign(Self.identityForm, to: endpoint, service: "sts", region: region, more: more, now: now)
  }

  /// A signed request for the role or user, encoded in headers.
  private func entityHeaders(
    _ name: AWSResourceName, _ options: Options, now: Timestamp
  ) -> [(name: String, value: String)] {
    let isUser = name.kind == "user"
    let form: [(name: String, value: String)] = [
      ("Action", isUser ? "GetUser" : "GetRole"), (isUser ? "UserName" : "RoleName", name.name),
      ("Version", "2010-05-08"),
    ]
    let partition = AWSPartition(region: region)
    let endpoint = options.iamEndpoint.isEmpty ? "https://\(partition.iamHost)/" : options.iamEndpoint
    let signed = sign(
      FormEncoding.encode(form), to: endpoint, service: "iam", region: partition.iamRegion, more: [], now: now)
    return [
      ("X-Consul-IAM-GetEntity-Method", "POST"), ("X-Consul-IAM-GetEntity-URL", signed.url),
      ("X-Consul-IAM-GetEntity-Headers", signed.headersJSON), ("X-Consul-IAM-GetEntity-Body", signed.body),
    ]
  }

  private func token(
    _ endpoint: String, _ options: Options, entity: [(name: String, value: String)], now: Timestamp
  ) -> Secret {
    var more = entity
    if !options.serverID.isEmpty { more.append(("X-Consul-IAM-ServerID", options.serverID)) }
    let signed = identityRequest(endpoint, more: more, now: now)
    let token: Dynamic = [
      "iam_http_request_method": "POST", "iam_request_url": .string(Base64.encode(Array(signed.url.utf8))),
      "iam_request_headers": .string(Base64.encode(Array(signed.headersJSON.utf8))),
      "iam_request_body": .string(Base64.encode(Array(signed.body.utf8))),
    ]
    return Secret(token.json)
  }
}

extension String {
  fileprivate var trimmedBlanks: Substring {
    let start = firstIndex { $0 != " " } ?? endIndex
    return self[start...].lastIndex { $0 != " " }.map { self[start...$0] } ?? ""
  }
}
