import Basics
import ConsulClient
import Model
import ProconsulAWS
import ProconsulAgent
import ProconsulOutbound

/// The flags of `consul login` that create a bearer token from AWS credentials.
enum AWSLogin {
  private static let automatic = Flag.bool(
    "aws-auto-bearer-token",
    "Create the bearer token from AWS credentials. They come from the flags, or from the same sources that "
      + "the AWS tools use. [aws-iam]")
  private static let accessKeyID = Flag.string("aws-access-key-id", "AWS access key id. [aws-iam]")
  private static let secretKey = Flag.string("aws-secret-access-key", "AWS secret access key. [aws-iam]")
  private static let sessionToken = Flag.string(
    "aws-session-token", "AWS session token for temporary credentials. [aws-iam]")
  private static let region = Flag.string("aws-region", "AWS region of the STS endpoint. [aws-iam]")
  private static let stsEndpoint = Flag.string("aws-sts-endpoint", "Custom STS endpoint URL. [aws-iam]")
  private static let iamEndpoint = Flag.string("aws-iam-endpoint", "Custom IAM endpoint URL. [aws-iam]")
  private static let serverID = Flag.string(
    "aws-server-id-header-value", "Value of X-Consul-IAM-ServerID required by the auth method. [aws-iam]")
  private static let includesEntity = Flag.bool(
    "aws-include-entity", "Include the IAM role or user, so that the auth method can use its path and tags. [aws-iam]")

  static let flags = [
    automatic.any, accessKeyID.any, secretKey.any, sessionToken.any, region.any, stsEndpoint.any, iamEndpoint.any,
    serverID.any, includesEntity.any,
  ]

  static func isWanted(_ invocation: Invocation) -> Bool { invocation[automatic] }

  /// Rejects invalid combinations of flags.
  static func check(_ invocation: Invocation) throws {
    if !invocation[automatic] {
      let others = [accessKeyID, secretKey, sessionToken, region, stsEndpoint, iamEndpoint, serverID]
      if invocation[includesEntity] || others.contains(where: { !invocation[$0].isEmpty }) {
        throw CommandFailure("Missing '-aws-auto-bearer-token' flag")
      }
      return
    }
    switch (invocation[accessKeyID].isEmpty, invocation[secretKey].isEmpty) {
    case (false, true): throw CommandFailure("Missing '-aws-secret-access-key' flag")
    case (true, false): throw CommandFailure("Missing '-aws-access-key-id' flag")
    case (true, true) where !invocation[sessionToken].isEmpty:
      throw CommandFailure("Missing '-aws-access-key-id' and '-aws-secret-access-key' flags")
    default: break
    }
  }

  static func bearerToken(_ invocation: Invocation) async throws -> Secret {
    var options = AWSRequestSigner.Options()
    options.stsEndpoint = invocation[stsEndpoint]
    options.iamEndpoint = invocation[iamEndpoint]
    options.serverID = invocation[serverID]
    options.includesEntity = invocation[includesEntity]
    let now = Timestamp(unixSeconds: WallClock.seconds, nanoseconds: 0)
    let token = signer(invocation, now: now).then { [options] in $0.bearerToken(options, now: now) }
    return try await explaining("Error creating AWS IAM bearer token") {
      try await token.value(on: OutboundClient.shared)
    }
  }

  /// Uses credentials from flags, or else from the sources of the AWS tools.
  private static func signer(_ invocation: Invocation, now: Timestamp) -> ProviderFlow<AWSRequestSigner> {
    let sources = AWSCredentialSources(
      variables: invocation.environment.all, stsEndpoint: invocation[stsEndpoint], now: now)
    let place = invocation[region].isEmpty ? sources.region : invocation[region]
    if invocation[accessKeyID].isEmpty { return sources.signer(region: place) }
    return .done(
      AWSRequestSigner(
        accessKeyID: invocation[accessKeyID], secretAccessKey: Secret(invocation[secretKey]),
        sessionToken: Secret(invocation[sessionToken]), region: place, endpoints: sources.endpoints))
  }
}
