import Logging
package import Model
import ProconsulAuthorization
import ProconsulFiles
package import ProconsulKernel
import ProconsulStore
import ProconsulSystem
import ProconsulTelemetry

/// Creates a cluster's first management token. Works once, and again after a bootstrap reset.
package struct ACLBootstrap: WriteRequest {
  package static let method = "ACL.BootstrapTokens"
  /// No token exists yet that could hold a permission.
  package static var authorizesItself: Bool { true }
  /// The token's secret; empty to generate one.
  package var secret: Secret

  package init(secret: Secret) { self.secret = secret }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken> {
    if let primary = context.primaryDatacenter {
      throw .featureUnavailable(
        "\(MatchedPhrase.aclDisabled) for bootstrapping: it is done in the primary datacenter \(primary.goQuoted)")
    }
    let state = context.state
    let reset = ACLBootstrapResetFile(context.dataDirectory)
    let done = state.aclBootstrapIndex
    let given = done > 0 ? reset.index : 0
    if done > 0 {
      if given == 0 { throw .permissionDenied(MatchedPhrase.bootstrapDone(resetIndex: done)) }
      if given != done {
        throw .invalid("acl-bootstrap-reset contains \(given): write the reset index \(done) to it")
      }
    }
    var request = ACLTokenBootstrapRequest()
    request.token = try token(context)
    request.resetIndex = given
    let accessor = request.token.accessorID
    let made = request.token
    return .command(Command(AccessControlCommand.bootstrap(request))) { (result) throws(ServerError) in
      _ = try result.success(prefix: "")
      reset.remove()
      return context.current().aclToken(accessor: accessor).value ?? made
    }
  }

  package var request: ACLInitialTokenBootstrapRequest {
    var request = ACLInitialTokenBootstrapRequest()
    request.bootstrapSecret = secret
    return request
  }

  package init(request: ACLInitialTokenBootstrapRequest) { self.init(secret: request.bootstrapSecret) }

  private func token(_ context: WriteContext) throws(ServerError) -> ACLToken {
    var token = ACLToken()
    if secret.isEmpty {
      token.secretID = Secret(ACLIdentifiers.unused { context.state.aclTokenRow(secret: Secret($0)) != nil })
    } else {
      let text = secret.revealed
      if !Identifier.isValid(text) { throw .invalid("BootstrapSecret is not a UUID: omit it to have one generated") }
      if text == ACLToken.anonymousAccessor || context.state.aclTokenRow(secret: secret) != nil {
        throw .invalid("another token has this secret: choose a new one, or omit it")
      }
      if text.hasPrefix(ACLIdentifiers.reservedPrefix) {
        throw .invalid("secrets that start with \(ACLIdentifiers.reservedPrefix) are reserved: choose another one")
      }
      token.secretID = secret
    }
    token.accessorID = ACLIdentifiers.unused { context.state.aclToken(accessor: $0).value != nil }
    token.description = MatchedPhrase.Stored.bootstrapToken
    token.policies = [ACLLink(id: ACLPolicy.managementID, name: BuiltinPolicies.management.name)]
    token.createTime = context.now
    token.hash = token.contentHash
    return token
  }
}

/// The arguments of a bootstrap. Unlike most writes, it carries query options.
package struct ACLInitialTokenBootstrapRequest: RPCWriteRequest {
  package var bootstrapSecret = Secret()
  package var datacenter = ""
  package var options = RPCQueryOptions()

  package init() {}

  package var token: String {
    get { options.token }
    set { options.token = newValue }
  }

  package static let schema = Schema<ACLInitialTokenBootstrapRequest>("structs.ACLInitialTokenBootstrapRequest") {
    $0.field("BootstrapSecret", \.bootstrapSecret)
    $0.field("Datacenter", \.datacenter)
    $0.embed(\.options)
  }
}

/// The file `acl-bootstrap-reset` in the data directory: write access to it permits another bootstrap.
struct ACLBootstrapResetFile: Sendable {
  private let path: String?

  init(_ dataDirectory: String?) { path = dataDirectory.map { $0 + "/acl-bootstrap-reset" } }

  /// The index in the file; 0 if there is no file.
  var index: UInt64 {
    guard let path else { return 0 }
    var reason = "it contains no number"
    do {
      let text = try TextFile.string(Files.read(path, limit: 4096))
      if let index = UInt64(text.filter { !$0.isWhitespace }) { return index }
    } catch {
      if (error as? SystemError)?.isMissing == true { return 0 }
      reason = "\(error)"
    }
    LogOutput.logger("agent.server.acl").warning(
      "ignoring a damaged file; ACLs cannot be bootstrapped again",
      metadata: ["file": "\(path)", "reason": "\(reason)"])
    return 0
  }

  /// The file is valid for one bootstrap.
  func remove() {
    if let path { try? FileSystem.removeFile(path) }
  }
}
