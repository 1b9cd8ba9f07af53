import ConsulClient
import Model
import ProconsulSystem

/// `consul login` and `consul logout`: exchanges an external identity for an ACL token, and deletes it.
enum LoginCommand {
  private static let method = Flag.string("method", "Auth method to log in with.")
  private static let type = Flag.string(
    "type", "Type of the auth method; required for oidc, which logs in with the browser.")
  private static let bearerFile = Flag.string("bearer-token-file", "File with the bearer token for the auth method.")
  private static let bearer = Flag.string(
    "bearer-token",
    "Bearer token for the auth method. With this flag, the command also prints the ACL token. Other users of "
      + "the machine can see command-line arguments.")
  private static let sinkFile = Flag.string(
    "token-sink-file", "File to write the ACL token to, readable only by its owner.")
  private static let meta = Flag.map(
    "meta", "Metadata to include in the token's description; may be given several times.")
  private static let listener = Flag.string(
    "oidc-callback-listen-addr", placeholder: "address", default: "localhost:8550",
    "Listen address for the browser redirect to http://ADDRESS/oidc/callback. [oidc]")

  static var login: Command {
    Command(
      usage: "Usage: consul login [options]",
      about: """
        Logs in with an auth method and writes the resulting ACL token to a file.

            $ consul login -method cluster-1 -bearer-token-file /run/secrets/token -token-sink-file consul.token
            $ consul login -method company -type oidc -token-sink-file consul.token
            $ consul login -method roles -type aws-iam -aws-auto-bearer-token -token-sink-file consul.token
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy
        + [method.any, type.any, bearerFile.any, bearer.any, sinkFile.any, meta.any, listener.any] + AWSLogin.flags
    ) { invocation in
      guard invocation.arguments.isEmpty else {
        throw CommandFailure("This command takes only flags: remove the other arguments")
      }
      let printsToken = !invocation[bearer].isEmpty
      if printsToken, !invocation[bearerFile].isEmpty || AWSLogin.isWanted(invocation) {
        throw CommandFailure("-bearer-token conflicts with another source of the bearer token: keep one")
      }
      for flag in printsToken ? [method] : [method, sinkFile] where invocation[flag].isEmpty {
        throw CommandFailure("Missing required '-\(flag.name)' flag")
      }
      try AWSLogin.check(invocation)
      let token: ACLToken
      if invocation[type] == "oidc", invocation[bearerFile].isEmpty, !printsToken {
        token = try await BrowserLogin.run(
          invocation, method: invocation[method], listener: invocation[listener], meta: invocation[meta])
      } else {
        let bearer = try await bearerToken(invocation)
        let client = try invocation.quietClient()
        token = try await explaining("Error logging in") {
          try await client.acl.login(authMethod: invocation[method], bearerToken: bearer, meta: invocation[meta])
        }
      }
      if !invocation[sinkFile].isEmpty { try SecretFile.write(token.secretID, to: invocation[sinkFile]) }
      if printsToken { invocation.console.out(token.secretID.revealed) }
      return 0
    }
  }

  private static func bearerToken(_ invocation: Invocation) async throws -> Secret {
    if AWSLogin.isWanted(invocation) { return try await AWSLogin.bearerToken(invocation) }
    if !invocation[bearer].isEmpty { return Secret(invocation[bearer].trimmed) }
    let file = invocation[bearerFile]
    if file.isEmpty { throw CommandFailure("Missing required '-bearer-token-file' flag") }
    let text = try FileReader.readTrimmed(file)
    if text.isEmpty { throw CommandFailure("No bearer token found in \(file)") }
    return Secret(text)
  }

  private static let openBrowser = Flag.bool(
    "open-browser", "Not supported, because a logout cannot end the session at the OIDC provider.")

  static var logout: Command {
    Command(
      usage: "Usage: consul logout [options]",
      about: """
        Deletes the given token, if it was created by a login.

            $ consul logout -token-file consul.token
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [openBrowser.any]
    ) { invocation in
      if invocation[openBrowser] {
        throw CommandFailure(
          "A logout cannot end the session at the OIDC provider: omit -open-browser, and sign out there")
      }
      guard invocation.arguments.isEmpty else {
        throw CommandFailure("This command takes only flags: remove the other arguments")
      }
      let client = try invocation.quietClient()
      try await explaining("Error destroying token") { try await client.acl.logout() }
      return 0
    }
  }
}

/// Writes a secret atomically to a file readable only by its owner.
enum SecretFile {
  static func write(_ secret: Secret, to path: String) throws {
    let temporary = "\(path).tmp-\(CurrentProcess.id)"
    // A leftover temporary file may have different permissions.
    try? FileSystem.removeFile(temporary)
    do {
      try FileSystem.replace(path, by: Array(secret.revealed.utf8), through: temporary)
    } catch {
      throw SystemError(error.operation == "open" ? "open" : "write", path, code: error.code)
    }
  }
}
