import Basics
import ProconsulCodec
import ProconsulOutbound

/// Credentials from the metadata services of containers and instances.
extension AWSCredentialSources {
  /// Nil outside of containers with a credentials endpoint.
  func container(_ region: String) throws(ProviderError) -> ProviderFlow<AWSRequestSigner>? {
    let url: String
    if let path = variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] {
      guard path.hasPrefix("/") else { throw .provider("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is not a path") }
      url = addresses.container + path
    } else if let full = variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] {
      guard Self.isPrivate(full) else {
        throw .provider("AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or a loopback or AWS address")
      }
      url = full
    } else {
      return nil
    }
    var request = OutboundRequest(.get, url)
    request.headers = [("Accept", "application/json")]
    var token = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"]
    if let tokenFile = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] {
      token = file(tokenFile)
      if token == nil { throw .provider("the token of the container in \(tokenFile) cannot be read") }
    }
    if let token { request.headers.append(("Authorization", token.trimmed)) }
    return handedOut(request, region)
  }

  /// Whether credentials may be fetched from a URL: it is encrypted or stays on the container's host.
  static func isPrivate(_ url: String) -> Bool {
    if url.hasPrefix("https://") { return true }
    guard let address = WebAddress(url), address.scheme == "http", address.user == nil else { return false }
    // The AWS addresses serve ECS tasks and EKS pods.
    return ["localhost", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"].contains(address.host)
      || IPAddress(address.host)?.isLoopback == true
  }

  /// The role of an EC2 instance. The metadata service requires a token (version 2).
  func instance(_ region: String) throws(ProviderError) -> ProviderFlow<AWSRequestSigner> {
    let nothing = "no AWS credentials in the environment or in the profile \(profileName.goQuoted)"
    if variables["AWS_EC2_METADATA_DISABLED"]?.lowercased() == "true" { throw .provider(nothing) }
    let base = (variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] ?? addresses.instance).withoutFinalSlash
    var request = OutboundRequest(.put, base + "/latest/api/token")
    request.headers = [("X-aws-ec2-metadata-token-ttl-seconds", "60")]
    // Outside of AWS, there is no such service.
    request.timeout = .seconds(3)
    return ProviderFlow.askingAWS(request.direct, retries: 0)
      .mapError { .provider("\(nothing), and this is not an EC2 instance: \($0)") }
      .then { [self] (response) throws(ProviderError) in
        let token = try Self.text(response, "a token")
        if !region.isEmpty { return role(base, token, region) }
        return metadata(base, "placement/region", token).then { [self] answer in
          role(base, token, (try? Self.text(answer, "its region")) ?? "")
        }
      }
  }

  private func role(_ base: String, _ token: String, _ region: String) -> ProviderFlow<AWSRequestSigner> {
    metadata(base, "iam/security-credentials/", token).then { [self] (response) throws(ProviderError) in
      if response.status == 404 { throw .provider("this EC2 instance has no IAM role") }
      let name = try Self.text(response, "the role of the machine").prefix { !$0.isNewline }
      return handedOut(
        metadataRequest(base, "iam/security-credentials/" + FormEncoding.escape(String(name)), token), region)
    }
  }

  private func metadata(_ base: String, _ path: String, _ token: String) -> ProviderFlow<OutboundResponse> {
    ProviderFlow.askingAWS(metadataRequest(base, path, token).direct)
  }

  private func metadataRequest(_ base: String, _ path: String, _ token: String) -> OutboundRequest {
    var request = OutboundRequest(.get, "\(base)/latest/meta-data/\(path)")
    request.headers = [("X-aws-ec2-metadata-token", token)]
    return request
  }

  private static func text(_ response: OutboundResponse, _ what: String) throws(ProviderError) -> String {
    let text = String(decoding: response.body, as: UTF8.self).trimmed
    guard response.status == 200, !text.isEmpty else {
      throw .provider("the EC2 metadata service did not return \(what): \(response.statusText)")
    }
    return text
  }

  /// Parses credentials from a metadata service.
  private func handedOut(_ request: OutboundRequest, _ region: String) -> ProviderFlow<AWSRequestSigner> {
    ProviderFlow.askingAWS(request.direct).map { [self] (response) throws(ProviderError) in
      let answer = try? Dynamic(json: response.body)
      guard response.status == 200,
        let signer = self.signer(
          answer?["AccessKeyId"]?.string, answer?["SecretAccessKey"]?.string, answer?["Token"]?.string, region)
      else {
        let reason = answer?["message"]?.string ?? answer?["Message"]?.string ?? response.statusText
        throw .provider("\(request.url) returned no credentials: \(reason)")
      }
      return signer
    }
  }
}
