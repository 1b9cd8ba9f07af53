import Glibc
import Model
import ProconsulAuthorization
import ProconsulFiles
import ProconsulKernel

/// Makes the first token of a cluster, which may do everything; once, or again after an operator allowed it.
package struct ACLBootstrap: WriteRequest {
  package static let method = "ACL.BootstrapTokens"
  /// There is no token yet that could have the right.
  package static var authorizesItself: Bool { true }
  /// The secret that the token is to have; empty for a random one.
  package var secret: Secret

  package init(secret: Secret) { self.secret = secret }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken> {
    if let primary = context.primaryDatacenter {
      throw .invalid("ACL support disabled for bootstrapping: it is done in the primary datacenter \(primary.goQuoted)")
    }
    let state = context.state
    let reset = ACLBootstrapResetFile(context.dataDirectory)
    let done = state.aclBootstrapIndex
    let given = done > 0 ? reset.index : 0
    if done > 0 {
      if given == 0 { throw .permissionDenied("ACL bootstrap no longer allowed (reset index: \(done))") }
      if given != done {
        throw .invalid("Invalid bootstrap reset index (specified \(given), reset index: \(done))")
      }
    }
    var request = ACLTokenBootstrapRequest()
    request.token = try token(context)
    request.resetIndex = given
    let accessor = request.token.accessorID
    let made = request.token
    return .command(Command(AccessControlCommand.bootstrap(request))) { (result) throws(ServerError) in
      if case .failed(let text) = result, text.hasPrefix("ACL bootstrap no longer") { throw .permissionDenied(text) }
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
      if text.utf8.count != 36 { throw .invalid("uuid string is wrong length") }
      if !Identifier.isValid(text) { throw .invalid("uuid is improperly formatted") }
      if text == ACLToken.anonymousAccessor || context.state.aclTokenRow(secret: secret) != nil {
        throw .invalid("Provided token cannot be used because a token with that secret already exists.")
      }
      if text.hasPrefix(ACLIdentifiers.reservedPrefix) {
        throw .invalid("UUIDs with the prefix \(ACLIdentifiers.reservedPrefix.goQuoted) are reserved")
      }
      token.secretID = secret
    }
    token.accessorID = ACLIdentifiers.unused { context.state.aclToken(accessor: $0).value != nil }
    token.description = "Bootstrap Token (Global Management)"
    token.policies = [ACLLink(id: ACLPolicy.managementID, name: BuiltinPolicies.management.name)]
    token.createTime = context.now
    token.hash = token.contentHash
    return token
  }
}

/// Makes the first token. Other than changes as a rule, it carries the options of a read.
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

/// The file `acl-bootstrap-reset` in the data directory: whoever can write it may bootstrap again.
struct ACLBootstrapResetFile: Sendable {
  private let path: String?

  init(_ dataDirectory: String?) { path = dataDirectory.map { $0 + "/acl-bootstrap-reset" } }

  /// The index that the file names; 0 without one.
  var index: UInt64 {
    guard let path, let bytes = try? Files.read(path, limit: 4096) else { return 0 }
    let text = String(decoding: bytes, as: UTF8.self)
    return UInt64(text.filter { !$0.isWhitespace }) ?? 0
  }

  /// It counts once.
  func remove() {
    if let path { unlink(path) }
  }
}
