package import Model
import ProconsulJWT
package import ProconsulOutbound

/// What the machine tells about its place in Google Cloud: the project, and application default credentials.
package struct GoogleEnvironment {
  private static let scopes = "https://www.googleapis.com/auth/"

  let lookup: Lookup

  package static func accessToken(scope: String, file: String?, on host: any DiscoveryHost, retry: RetryRule)
    async throws(DiscoveryError)
    -> Secret
  {
    try await Lookup(host, secrets: [], retry: retry).run {
      try await GoogleEnvironment(lookup: $0).accessToken(scope: scope, file: file)
    }
  }

  func project() async throws -> String {
    do {
      let name = try await lookup.metadata(metadata("project/project-id"))
      return String(decoding: name, as: UTF8.self).trimmed
    } catch {
      throw DiscoveryError("the project is unknown (\(error)): add project_name=")
    }
  }

  /// - Parameters:
  ///   - scope: the last part of the OAuth scope's URL. A token issued to the machine has the machine's scopes instead.
  ///   - file: a credentials file, which takes precedence over credentials from the environment.
  func accessToken(scope: String, file: String?) async throws -> Secret {
    if let path = file ?? lookup.variable("GOOGLE_APPLICATION_CREDENTIALS") {
      return try await accessToken(Array(lookup.text(ofFile: path).utf8), path, scope: Self.scopes + scope)
    }
    if let home = lookup.variable("HOME") {
      let path = "\(home)/.config/gcloud/application_default_credentials.json"
      // A service often has no access to its home directory.
      if let content = try? await lookup.host.read(path) {
        return try await accessToken(content, path, scope: Self.scopes + scope)
      }
    }
    do {
      return try await lookup.accessToken(in: lookup.metadataJSON(metadata("instance/service-accounts/default/token")))
    } catch {
      throw DiscoveryError("no credentials (\(error)): attach a service account, or set credentials_file")
    }
  }

  private func metadata(_ path: String) -> OutboundRequest {
    let host = lookup.variable("GCE_METADATA_HOST") ?? "169.254.169.254"
    return .get("http://\(host)/computeMetadata/v1/\(path)", headers: [("Metadata-Flavor", "Google")])
  }

  private func accessToken(_ content: [UInt8], _ path: String, scope: String) async throws -> Secret {
    guard let file = try? Dynamic(json: content) else { throw DiscoveryError("\(path) is not JSON") }
    func member(_ name: String) throws -> String {
      guard let text = file[name]?.text else { throw DiscoveryError("\(path) has no \(name)") }
      return text
    }
    let url = file["token_uri"]?.text ?? "https://oauth2.googleapis.com/token"
    let form: Parameters
    switch try member("type") {
    case "service_account":
      guard let key = try TokenSigner(pem: member("private_key")) else {
        throw DiscoveryError("\(path) has no RSA key of at least 2048 bits in private_key")
      }
      let signed = try assertion(
        of: member("client_email"), for: url, scope: scope, key, id: file["private_key_id"]?.text)
      form = [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", lookup.use(signed))]
    case "authorized_user":
      form = [
        ("grant_type", "refresh_token"), ("client_id", try member("client_id")),
        ("client_secret", lookup.use(Secret(try member("client_secret")))),
        ("refresh_token", lookup.use(Secret(try member("refresh_token")))),
      ]
    case "external_account": return try await federatedToken(file, path, scope: scope)
    default:
      throw DiscoveryError(
        "the type of \(path) is not supported: use a service account's key, or workload identity federation")
    }
    return try await lookup.accessToken(in: lookup.json(.post(url, form: form)))
  }

  /// Exchanges another identity provider's token for a Google token, and optionally impersonates a service account with
  /// it (AIP-4117).
  private func federatedToken(_ file: Dynamic, _ path: String, scope: String) async throws -> Secret {
    let impersonation = file["service_account_impersonation_url"]?.text
    let form: Parameters = [
      ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"), ("audience", file["audience"]?.text),
      ("scope", impersonation == nil ? scope : Self.scopes + "cloud-platform"),
      ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
      ("subject_token_type", file["subject_token_type"]?.text),
      ("subject_token", lookup.use(try await subjectToken(from: file["credential_source"] ?? .null, path))),
    ]
    let url = file["token_url"]?.text ?? "https://sts.googleapis.com/v1/token"
    let federated = try await lookup.accessToken(in: lookup.json(.post(url, form: form)))
    guard let impersonation else { return federated }
    var request = OutboundRequest(.post, impersonation)
    request.headers = [("Authorization", "Bearer \(lookup.use(federated))"), ("Content-Type", "application/json")]
    request.body = Array((["scope": [.string(scope)]] as Dynamic).json.utf8)
    return try await lookup.accessToken(in: lookup.json(request), named: "accessToken")
  }

  private func subjectToken(from source: Dynamic, _ path: String) async throws -> Secret {
    let text: String
    if let file = source["file"]?.text {
      text = try await lookup.text(ofFile: file)
    } else if let url = source["url"]?.text, source["environment_id"] == nil {
      let headers = source["headers"]?.object?.map { ($0.key, $0.value.string ?? "") } ?? []
      text = String(decoding: try await lookup.body(of: .get(url, headers: headers)), as: UTF8.self)
    } else {
      throw DiscoveryError("the credential_source of \(path) is not supported: use a token from a file or a URL")
    }
    guard source["format"]?["type"] == "json" else { return Secret(text.trimmed) }
    let name = source["format"]?["subject_token_field_name"]?.text ?? ""
    return try lookup.accessToken(in: (try? Dynamic(json: Array(text.utf8))) ?? .null, named: name)
  }

  /// The token by which a service account proves itself (RFC 7523, section 2.1).
  private func assertion(
    of account: String, for audience: String, scope: String, _ key: TokenSigner, id: String?
  ) throws -> Secret {
    // A token from the future is refused, and this clock may be a little ahead.
    let issued = lookup.host.now.unixSeconds - 10
    let claims: Dynamic = [
      "iss": .string(account), "scope": .string(scope), "aud": .string(audience), "iat": .int(issued),
      "exp": .int(issued + 3600),
    ]
    return Secret(try key.sign(claims, keyID: id))
  }
}
