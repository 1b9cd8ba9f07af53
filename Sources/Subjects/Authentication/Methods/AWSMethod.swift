package import Model
import ProconsulAWS
import ProconsulOutbound

/// The type `aws-iam`: the client presents a signed AWS request, which is sent to AWS to verify the client's identity.
package struct AWSMethod: Sendable {
  let boundNames: [String]
  let asksForDetails: Bool
  let tags: [String]
  let serverID: String
  let retries: Int
  /// Endpoints that override the URLs of requests; "" for AWS itself.
  let stsEndpoint: String
  let iamEndpoint: String
  let allowedHeaders: [String]

  package init(_ settings: DynamicMap) throws(AuthenticationError) {
    var reader = SettingsReader(settings)
    boundNames = reader.strings("BoundIAMPrincipalARNs")
    asksForDetails = reader.bool("EnableIAMEntityDetails")
    tags = reader.strings("IAMEntityTags")
    serverID = reader.string("ServerIDHeaderValue")
    retries = Int(clamping: min(max(reader.int("MaxRetries"), 0), 10))
    iamEndpoint = reader.string("IAMEndpoint")
    stsEndpoint = reader.string("STSEndpoint")
    allowedHeaders = reader.strings("AllowedSTSHeaderValues").map { $0.lowercased() }
    try reader.finish()

    if boundNames.isEmpty { throw .setting("BoundIAMPrincipalARNs is empty: list the roles and users that may log in") }
    for name in boundNames {
      if name.hasSuffix("*"), name != "*", !asksForDetails {
        throw .setting("wildcards in BoundIAMPrincipalARNs need the caller's path: set EnableIAMEntityDetails")
      }
      guard Self.isPrincipal(name) else { throw .setting("Invalid principal ARN: \(name.goQuoted)") }
    }
    if !tags.isEmpty, !asksForDetails {
      throw .setting("IAMEntityTags needs the caller's tags: set EnableIAMEntityDetails")
    }
    var seen: Set<String> = []
    for tag in tags where !seen.insert(tag.lowercased()).inserted {
      throw .setting("duplicate tag in IAMEntityTags: \(tag)")
    }
  }

  /// Whether it is a role or user, optionally with a trailing `*`.
  private static func isPrincipal(_ text: String) -> Bool {
    guard text.hasSuffix("*") else {
      return AWSResourceName(text).map { $0.service == "iam" && $0.kind != "assumed-role" } ?? false
    }
    let parts = text.dropLast().split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
    guard parts.count == 6, parts[0] == "arn", parts[2] == "iam", !parts[4].isEmpty else { return false }
    return !parts[5].contains("*")
      && (parts[5].isEmpty || ["role", "user"].contains(parts[5].split(separator: "/").first ?? ""))
  }

  var template: AWSAttributes {
    var attributes = AWSAttributes()
    if asksForDetails { attributes.path = "" }
    for tag in tags { attributes.tags[tag] = "" }
    return attributes
  }

  func identify(_ bearerToken: String) -> LoginFlow<Identity> {
    .attempt { () throws(AuthenticationError) in
      let bearer = try AWSBearerToken(bearerToken, self)
      return ask(bearer.identityRequest).then { [self] (answer) throws(AuthenticationError) in
        try identified(try Self.decode(answer, with: AWSCaller.init(xml:)), bearer)
      }
    }
  }

  private func identified(_ caller: AWSCaller, _ bearer: AWSBearerToken) throws(AuthenticationError) -> LoginFlow<
    Identity
  > {
    guard let entityRequest = bearer.entityRequest, asksForDetails else {
      if asksForDetails {
        throw .claim("missing signed iam:GetRole or iam:GetUser request; log in with -aws-include-entity")
      }
      guard boundNames.contains(caller.name.canonical) else { throw Self.refusal(caller.name.canonical) }
      return .done(.aws(attributes(caller, nil)))
    }
    return ask(entityRequest).map { [self] (answer) throws(AuthenticationError) in
      let entity = try Self.decode(answer, with: AWSEntity.init(xml:))
      // The entity request may be for any entity: only the matching ID proves that it is the caller's.
      guard entity.id == caller.id else { throw .claim("unique id mismatch in login token") }
      guard boundNames.contains(where: { Self.fits(entity.arn, $0) }) else { throw Self.refusal(entity.arn) }
      return .aws(attributes(caller, entity))
    }
  }

  private static func fits(_ name: String, _ pattern: String) -> Bool {
    pattern.hasSuffix("*") ? name.hasPrefix(pattern.dropLast()) : name == pattern
  }

  private static func refusal(_ name: String) -> AuthenticationError {
    .claim("IAM principal \(name) does not match any BoundIAMPrincipalARNs")
  }

  private static func decode<Value>(
    _ response: [UInt8], with decoder: ([UInt8]) throws(ProviderError) -> Value
  ) throws(AuthenticationError) -> Value {
    do throws(ProviderError) { return try decoder(response) } catch { throw .provider(error.description) }
  }

  private func attributes(_ caller: AWSCaller, _ entity: AWSEntity?) -> AWSAttributes {
    var attributes = template
    attributes.name = caller.name.name
    attributes.id = caller.id
    attributes.accountID = caller.name.account
    if let entity {
      attributes.path = entity.path
      for tag in tags { attributes.tags[tag] = entity.tags[tag] ?? "" }
    }
    return attributes
  }

  /// Sends a signed request.
  private func ask(_ request: OutboundRequest) -> LoginFlow<[UInt8]> {
    ProviderFlow.askingAWS(request, retries: retries)
      .mapError { AuthenticationError.provider("error making upstream request: \($0)") }
      .map { (response) throws(AuthenticationError) in
        guard response.status == 200 else {
          throw .provider("error making upstream request: received error code \(response.status) from upstream service")
        }
        return response.body
      }
  }
}
