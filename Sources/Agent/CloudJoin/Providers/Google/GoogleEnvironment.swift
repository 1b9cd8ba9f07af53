import Model
import ProconsulJWT
import ProconsulOutbound

/// What the machine tells about its place in Google Cloud: the project, and application default credentials.
struct GoogleEnvironment {
  private static let scope = "https://www.googleapis.com/auth/compute.readonly"

  let lookup: Lookup

  func project() async throws -> String {
    do {
      let name = try await lookup.metadata(metadata("project/project-id"))
      return String(decoding: name, as: UTF8.self).withoutSurroundingSpace
    } catch {
      throw DiscoveryError("the project is unknown (\(error)): add project_name=")
    }
  }

  /// - Parameter file: credentials that take precedence over those of the environment.
  func accessToken(file: String?) async throws -> Secret {
    if let path = file ?? lookup.variable("GOOGLE_APPLICATION_CREDENTIALS") {
      return try await accessToken(Array(lookup.text(ofFile: path).utf8), path)
    }
    if let home = lookup.variable("HOME") {
      let path = "\(home)/.config/gcloud/application_default_credentials.json"
      // A service often has no access to its home directory.
      if let content = try? await lookup.host.read(path) { return try await accessToken(content, path) }
    }
    do {
      return try await lookup.accessToken(in: lookup.metadataJSON(metadata("instance/service-accounts/default/token")))
    } catch {
      throw DiscoveryError("no credentials (\(error)): attach a service account, or add credentials_file=")
    }
  }

  private func metadata(_ path: String) -> OutboundRequest {
    let host = lookup.variable("GCE_METADATA_HOST") ?? "169.254.169.254"
    return .get("http://\(host)/computeMetadata/v1/\(path)", headers: [("Metadata-Flavor", "Google")])
  }

  private func accessToken(_ content: [UInt8], _ path: String) async throws -> Secret {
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
      let signed = try assertion(of: member("client_email"), for: url, key, id: file["private_key_id"]?.text)
      form = [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", lookup.use(signed))]
    case "authorized_user":
      form = [
        ("grant_type", "refresh_token"), ("client_id", try member("client_id")),
        ("client_secret", lookup.use(Secret(try member("client_secret")))),
        ("refresh_token", lookup.use(Secret(try member("refresh_token")))),
      ]
    default:
      throw DiscoveryError("the type of \(path) is not supported: use a service account's key, or exec= with gcloud")
    }
    return try await lookup.accessToken(in: lookup.json(.post(url, form: form)))
  }

  /// The token by which a service account proves itself (RFC 7523, section 2.1).
  private func assertion(
    of account: String, for audience: String, _ key: TokenSigner, id: String?
  ) throws -> Secret {
    // A token from the future is refused, and this clock may be a little ahead.
    let issued = lookup.host.now.unixSeconds - 10
    let claims: Dynamic = [
      "iss": .string(account), "scope": .string(Self.scope), "aud": .string(audience), "iat": .int(issued),
      "exp": .int(issued + 3600),
    ]
    return Secret(try key.sign(claims, keyID: id))
  }
}
