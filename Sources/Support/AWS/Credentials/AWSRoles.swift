import ProconsulCodec
import ProconsulOutbound
import ProconsulXML

/// Assumed roles, with credentials from STS.
extension AWSCredentialSources {
  private static let sessionName = "consul-login"

  /// Assumes a role with a web identity token, such as one from a Kubernetes cluster.
  func webIdentity(
    _ tokenFile: String, _ role: String, session: String?, _ region: String
  ) throws(ProviderError) -> ProviderFlow<AWSRequestSigner> {
    guard let token = file(tokenFile) else { throw .provider("the web identity in \(tokenFile) cannot be read") }
    let region = region.isEmpty ? AWSRequestSigner.usualRegion : region
    var request = OutboundRequest(.post, sts(region), trust: endpoints.trust)
    request.headers = [("Content-Type", "application/x-www-form-urlencoded")]
    request.body = Array(
      FormEncoding.encode([
        ("Action", "AssumeRoleWithWebIdentity"), ("Version", "2011-06-15"), ("RoleArn", role),
        ("RoleSessionName", session ?? Self.sessionName), ("WebIdentityToken", token.trimmed),
      ]).utf8)
    return credentials(of: role, request, region)
  }

  func assume(
    _ role: String, session: String?, externalID: String?, _ signer: AWSRequestSigner
  ) -> ProviderFlow<AWSRequestSigner> {
    var form: [(name: String, value: String)] = [
      ("Action", "AssumeRole"), ("Version", "2011-06-15"), ("RoleArn", role),
      ("RoleSessionName", session ?? Self.sessionName),
    ]
    if let externalID { form.append(("ExternalId", externalID)) }
    let request = signer.request(
      FormEncoding.encode(form), to: sts(signer.region), service: "sts", headers: [], now: now)
    return credentials(of: role, request, signer.region)
  }

  private func sts(_ region: String) -> String {
    addresses.sts.isEmpty ? endpoints.url(of: "sts", in: region) : addresses.sts
  }

  private func credentials(
    of role: String, _ request: OutboundRequest, _ region: String
  ) -> ProviderFlow<AWSRequestSigner> {
    ProviderFlow.askingAWS(request).map { [self] (response) throws(ProviderError) in
      guard response.status == 200 else {
        throw .provider("cannot assume role \(role): \(AWSErrorResponse.reason(response))")
      }
      let found = try XMLElement(response: response.body).first("Credentials")
      guard
        let signer = self.signer(
          found?["AccessKeyId"]?.text, found?["SecretAccessKey"]?.text, found?["SessionToken"]?.text, region)
      else { throw .provider("the STS response has no credentials") }
      return signer
    }
  }
}
