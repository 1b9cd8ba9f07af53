import Basics
import Model
import ProconsulAWS
import ProconsulCA
import ProconsulMeshRules
import ProconsulOutbound

/// Gathers what a server sends to an auth method of Vault: from the configuration, from files, or from its cloud.
struct VaultLogin: Sendable {
  typealias Fields = [(name: String, value: String)]

  /// The seconds for which a token signed by Google is valid. Vault accepts 900 by default.
  private static let googleTokenLifetime: Int64 = 600

  let machine: Machine
  let files: CredentialFiles

  func fields(_ login: VaultAuthMethod.Login) async throws -> Fields {
    switch login {
    case .fields(let fields):
      return try await offloaded {
        try fields.map { name, source in
          switch source {
          case .value(let secret): (name, secret.revealed)
          case .file(let path): (name, try files.read(path))
          }
        }
      }
    case .aws(let options): return try await aws(options)
    case .gce(let role, let account): return [("role", role), ("jwt", try await instanceToken(role, account))]
    case .googleIAM(let role, let account): return [("role", role), ("jwt", try await signedToken(role, account))]
    case .azure(let options): return try await azure(options)
    }
  }

  // MARK: AWS

  /// A signed `GetCallerIdentity`, which Vault sends to AWS.
  private func aws(_ options: VaultAuthMethod.AWS) async throws -> Fields {
    var signer = AWSRequestSigner(
      accessKeyID: options.accessKey, secretAccessKey: options.secretKey, sessionToken: options.sessionToken,
      region: "", endpoints: .standard)
    if options.accessKey.isEmpty { signer = try await machine.awsSigner() }
    signer.endpoints = .standard
    // Unless it is told otherwise, Vault asks the global endpoint, which expects the signature of us-east-1.
    signer.region = ["", "auto"].contains(options.region) ? "us-east-1" : options.region
    if options.region == "auto" { signer.region = try await machine.awsSigner().region }
    var url = signer.region == "us-east-1" ? "https://sts.amazonaws.com/" : signer.endpoint(of: "sts")
    if !options.stsEndpoint.isEmpty { url = options.stsEndpoint }
    let request = signer.request(
      "Action=GetCallerIdentity&Version=2011-06-15", to: url, service: "sts",
      headers: options.serverID.isEmpty ? [] : [("X-Vault-AWS-IAM-Server-ID", options.serverID)], now: WallClock.now())
    let headers = Dynamic.object(DynamicObject(request.headers.map { ($0.name, .array([.string($0.value)])) }))
    return [
      ("role", options.role), ("iam_http_request_method", "POST"), ("iam_request_url", Base64.encode(Array(url.utf8))),
      ("iam_request_headers", Base64.encode(Array(headers.json.utf8))),
      ("iam_request_body", Base64.encode(request.body)),
    ]
  }

  // MARK: Google Cloud

  private func googleMetadata(_ account: String, _ path: String) async throws -> OutboundResponse {
    let host = machine.variable("GCE_METADATA_HOST") ?? "metadata.google.internal"
    let folder = "computeMetadata/v1/instance/service-accounts/\(FormEncoding.escape(account))"
    var request = OutboundRequest(.get, "http://\(host)/\(folder)/\(path)")
    request.headers = [("Metadata-Flavor", "Google")]
    return try await ask("Google's metadata service", request.direct)
  }

  private func instanceToken(_ role: String, _ account: String) async throws -> String {
    let query = FormEncoding.encode([("audience", "http://vault/\(role)"), ("format", "full")])
    return try await googleMetadata(account, "identity?\(query)").text
  }

  private func signedToken(_ role: String, _ account: String) async throws -> String {
    let access = try Self.text("access_token", in: try await googleMetadata("default", "token"))
    let claims: Dynamic = [
      "aud": .string("vault/\(role)"), "sub": .string(account),
      "exp": .int(WallClock.now().unixSeconds + Self.googleTokenLifetime),
    ]
    let accounts = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts"
    var request = OutboundRequest(.post, "\(accounts)/\(FormEncoding.escape(account)):signJwt")
    request.headers = [("Authorization", "Bearer \(access)"), ("Content-Type", "application/json")]
    request.body = Array((["payload": .string(claims.json)] as Dynamic).json.utf8)
    return try Self.text("signedJwt", in: try await ask("Google's IAM", request))
  }

  // MARK: Azure

  private func azure(_ options: VaultAuthMethod.Azure) async throws -> Fields {
    let identity = [("resource", options.resource), ("client_id", options.clientID), ("object_id", options.objectID)]
    let query = FormEncoding.encode([("api-version", "2018-02-01")] + identity.filter { !$0.1.isEmpty })
    let token = try Self.text("access_token", in: try await azureMetadata("identity/oauth2/token?\(query)"))
    let compute = try await azureMetadata("instance?api-version=2021-05-01").json["compute"]
    let names = [
      ("subscription_id", "subscriptionId"), ("resource_group_name", "resourceGroupName"), ("vm_name", "name"),
      ("vmss_name", "vmScaleSetName"),
    ]
    return [("role", options.role), ("jwt", token)] + names.map { ($0, compute?[$1]?.string ?? "") }
  }

  private func azureMetadata(_ path: String) async throws -> OutboundResponse {
    let address = machine.variable("AZURE_POD_IDENTITY_AUTHORITY_HOST") ?? "http://169.254.169.254"
    var request = OutboundRequest(.get, "\(address)/metadata/\(path)")
    request.headers = [("Metadata", "true")]
    return try await ask("Azure's metadata service", request.direct)
  }

  // MARK: Requests

  private func ask(_ service: String, _ request: OutboundRequest) async throws(CAProviderError) -> OutboundResponse {
    var request = request
    request.timeout = .seconds(5)
    switch await machine.transport.response(to: request) {
    case .success(let response) where response.isSuccess: return response
    case .success(let response): throw Self.noIdentity("\(service) answered \(response.status) \(response.text)")
    case .failure(let failure): throw Self.noIdentity("cannot reach \(service): \(failure.reason)")
    }
  }

  private static func text(_ name: String, in response: OutboundResponse) throws(CAProviderError) -> String {
    guard let text = response.json[name]?.string, !text.isEmpty else { throw noIdentity("the answer has no \(name)") }
    return text
  }

  private static func noIdentity(_ reason: String) -> CAProviderError {
    CAProviderError(
      .denied, "this server gets no identity token from its cloud: \(reason.excerpt)",
      remedy: "give every server the identity that AuthMethod names")
  }
}
