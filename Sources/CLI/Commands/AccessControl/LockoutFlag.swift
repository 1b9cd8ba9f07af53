import ConsulClient

/// `-allow-lockout`. Without this flag, commands do not remove the last management token.
enum LockoutFlag {
  static let flag = Flag.bool(
    "allow-lockout", "Make the change even if it leaves no management token without an expiration time.")

  /// Runs an ACL change. Unless the flag is given, the servers reject the change if it would lock the operators out.
  static func change<Result>(
    _ failure: String, _ invocation: Invocation, _ work: (AccessControlEndpoint) async throws -> Result
  ) async throws -> Result {
    let acl = try invocation.client().acl
    return try await explaining(failure) {
      try await work(invocation[flag] ? acl : acl.keepingManagement)
    } unless: { error in
      guard case ClientError.unexpectedStatus(409, let reason) = error else { return nil }
      return CommandFailure("\(failure): \(reason), or pass -\(flag.name)")
    }
  }
}
