package import ProconsulCodec
package import ProconsulOutbound

/// Finds AWS credentials like the AWS tools, in the same order: environment variables, the profile in the user's files, the
/// container, the instance.
package struct AWSCredentialSources: Sendable {
  /// The endpoints for credentials.
  package struct Addresses: Sendable {
    /// The endpoint for ECS tasks, without the task's path.
    package var container: String
    /// The metadata service of EC2 instances.
    package var instance: String
    /// The STS endpoint; "" to take it from `endpoints`.
    package var sts: String

    package init(container: String, instance: String, sts: String) {
      self.container = container
      self.instance = instance
      self.sts = sts
    }

    /// The documented addresses, which are the same in every AWS network.
    package static func standard(sts: String = "") -> Addresses {
      Addresses(container: "http://169.254.170.2", instance: "http://169.254.169.254", sts: sts)
    }
  }

  let variables: [String: String]
  let addresses: Addresses
  let file: @Sendable (_ path: String) -> String?
  let now: Timestamp
  private let profiles: AWSProfiles
  let profileName: String

  /// - Parameters:
  ///   - variables: the environment variables.
  ///   - now: the wall clock.
  ///   - file: the text of a file; nil if it cannot be read.
  package init(
    variables: [String: String], addresses: Addresses, now: Timestamp,
    file: @escaping @Sendable (_ path: String) -> String?
  ) {
    self.variables = variables.filter { !$0.value.isEmpty }
    self.addresses = addresses
    self.file = file
    self.now = now
    let folder = (self.variables["HOME"] ?? "") + "/.aws/"
    profiles = AWSProfiles(
      credentials: file(self.variables["AWS_SHARED_CREDENTIALS_FILE"] ?? folder + "credentials") ?? "",
      configuration: file(self.variables["AWS_CONFIG_FILE"] ?? folder + "config") ?? "")
    profileName = self.variables["AWS_PROFILE"] ?? self.variables["AWS_DEFAULT_PROFILE"] ?? "default"
  }

  /// The region from the environment or the profile; "" if there is none.
  package var region: String {
    variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"] ?? profiles[profileName]?["region"] ?? ""
  }

  package var endpoints: AWSEndpoints {
    AWSEndpoints(
      variables: variables, profile: profiles[profileName] ?? [:], services: profiles.services(of: profileName))
  }

  /// - Parameter region: "" for that of the instance, or else the default region.
  package func signer(region: String) -> ProviderFlow<AWSRequestSigner> {
    .attempt { () throws(ProviderError) in
      if let found = keysOfEnvironment(region) { return .done(found) }
      if let tokenFile = variables["AWS_WEB_IDENTITY_TOKEN_FILE"], let role = variables["AWS_ROLE_ARN"] {
        return try webIdentity(tokenFile, role, session: variables["AWS_ROLE_SESSION_NAME"], region)
      }
      if let found = try profile(profileName, region) { return found }
      if let found = try container(region) { return found }
      return try instance(region)
    }
  }

  /// Nil if either half of the key is missing.
  func signer(
    _ accessKeyID: String?, _ secret: String?, _ session: String?, _ region: String
  ) -> AWSRequestSigner? {
    guard let accessKeyID, let secret, !accessKeyID.isEmpty, !secret.isEmpty else { return nil }
    return AWSRequestSigner(
      accessKeyID: accessKeyID, secretAccessKey: Secret(secret), sessionToken: Secret(session ?? ""), region: region,
      endpoints: endpoints)
  }

  private func keysOfEnvironment(_ region: String) -> AWSRequestSigner? {
    signer(
      variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"], variables["AWS_SESSION_TOKEN"], region)
  }

  // MARK: Profiles

  /// - Parameter users: the profiles whose roles are assumed with this one.
  /// - Returns: nil for a profile without credentials.
  private func profile(
    _ name: String, _ region: String, users: [String] = []
  ) throws(ProviderError) -> ProviderFlow<AWSRequestSigner>? {
    guard let profile = profiles[name] else {
      if name == "default", users.isEmpty { return nil }
      throw .provider("the AWS profile \(name.goQuoted) does not exist")
    }
    let own = signer(
      profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"], region)
    // A profile that assumes its role with its own keys names itself as their source.
    if let role = profile["role_arn"], users.last != name {
      return try self.role(role, of: profile, name, region, users: users + [name])
    }
    if let own { return .done(own) }
    for setting in ["credential_process", "sso_session", "sso_start_url", "login_session"] where profile[setting] != nil
    {
      throw .provider(
        "the AWS profile \(name.goQuoted) uses \(setting), which is not supported: put the credentials into "
          + "the environment with `aws configure export-credentials --format env`")
    }
    return nil
  }

  private func role(
    _ role: String, of profile: [String: String], _ name: String, _ region: String, users: [String]
  ) throws(ProviderError) -> ProviderFlow<AWSRequestSigner> {
    let session = profile["role_session_name"]
    if let tokenFile = profile["web_identity_token_file"] {
      return try webIdentity(tokenFile, role, session: session, region)
    }
    if profile["mfa_serial"] != nil {
      throw .provider(
        "the AWS profile \(name.goQuoted) needs an MFA code (mfa_serial), which is not supported")
    }
    let source: ProviderFlow<AWSRequestSigner>?
    switch (profile["source_profile"], profile["credential_source"]) {
    case (let other?, _):
      if users.dropLast().contains(other) { throw .provider("the AWS profile \(other.goQuoted) is its own source") }
      source = try self.profile(other, region, users: users)
    case (nil, "Environment"): source = keysOfEnvironment(region).map { .done($0) }
    case (nil, "EcsContainer"): source = try container(region)
    case (nil, "Ec2InstanceMetadata"): source = try instance(region)
    default: source = nil
    }
    guard let source else { throw .provider("the AWS profile \(name.goQuoted) names no credentials for its role") }
    return source.then { [self] signer in assume(role, session: session, externalID: profile["external_id"], signer) }
  }
}
