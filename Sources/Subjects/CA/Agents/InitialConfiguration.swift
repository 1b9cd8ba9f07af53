import Basics
import Model
import NIOCore
import ProconsulACL
package import ProconsulAuthentication
import ProconsulCertificates
package import ProconsulKernel
package import ProconsulOutbound
import ProconsulStore
package import TransportSecurity

/// A server's side of `auto_config` (`auto_config.authorization`).
package struct AutoConfigService: Sendable {
  let authorizer: IntroductionAuthorizer
  let providers: any ProviderTransport
  /// Returns the current settings for agents: the gossip key may have been rotated since the last call.
  let settings: @Sendable () -> AutoConfigSettings
  private let security: TransportSecurity

  /// - Parameter settings: the agents' initial settings, without names and tokens.
  package init(
    authorizer: IntroductionAuthorizer, providers: any ProviderTransport, security: TransportSecurity,
    settings: @escaping @Sendable () -> AutoConfigSettings
  ) {
    self.authorizer = authorizer
    self.providers = providers
    self.security = security
    self.settings = settings
  }

  /// The CAs of the servers' own certificates, in PEM.
  var manualAuthorities: [String] { security.manualAuthorities.map { SignedCertificate.pem(der: $0) } }
}

/// Gives a new agent its settings, a token and a certificate. Runs on the leader, which commits the token.
package struct InitialConfiguration: WriteRequest {
  package static let method = "AutoConfig.InitialConfiguration"
  /// Authorized by the intro token.
  package static var authorizesItself: Bool { true }
  let wanted: AutoConfigRequest

  package init(_ wanted: AutoConfigRequest) { self.wanted = wanted }

  package var request: AutoConfigCall { AutoConfigCall(wanted) }
  package init(request: AutoConfigCall) { wanted = request.message }
  package func response(_ reply: AutoConfigResponse) -> AutoConfigReply { AutoConfigReply(reply) }
  package func reply(_ response: AutoConfigReply) -> AutoConfigResponse { response.message }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<AutoConfigResponse> {
    guard let service = context.autoConfiguration else {
      throw .invalid("this server does not serve auto_config: set auto_config.authorization.enabled")
    }
    guard wanted.datacenter == context.datacenter else {
      throw .invalid(
        "this server is not in datacenter \(wanted.datacenter.goQuoted): correct auto_config.server_addresses")
    }
    let signing = try signingRequest(context)
    let agent = IntroductionAuthorizer.Wanted(
      node: wanted.node, segment: wanted.segment, partition: wanted.partition)
    let progress = service.authorizer.authorize(wanted.jwt, agent, now: context.now)
    return try progress.write(on: service.providers) { (_) throws(ServerError) in
      guard let (authority, request) = signing else { return try configure(service, context, certificate: nil) }
      return .asynchronous { completion in
        authority.sign(request) { result in
          completion(
            result.flatMap { certificate in
              Result { () throws(ServerError) in try configure(service, context, certificate: certificate) }
            })
        }
      }
    }
  }

  /// The CSR and its signer; nil if the agent requests no certificate.
  private func signingRequest(_ context: WriteContext) throws(ServerError) -> (
    any CertificateSigner, LeafSigningRequest
  )? {
    if wanted.csr.isEmpty { return nil }
    let authority = try context.requireAuthority()
    let request = try LeafSigningRequest(pem: wanted.csr)
    guard case .agent(_, let node) = request.identity.kind else {
      throw .invalid("the CSR does not name an agent: auto_config signs only agent certificates")
    }
    guard request.scope == Scope(partition: wanted.partition) else {
      throw .invalid(
        "the CSR names partition \(request.identity.partition), but the request is for another partition: use the same partition in both"
      )
    }
    guard node == wanted.node else {
      throw .invalid(
        "the CSR names node \(node), but the request is for \(wanted.node): use the same name in both"
      )
    }
    return (authority, request)
  }

  /// Creates a token if ACLs are enabled, and assembles the response.
  private func configure(
    _ service: AutoConfigService, _ context: WriteContext, certificate: IssuedCertificate?
  ) throws(ServerError) -> PreparedWrite<AutoConfigResponse> {
    var context = context
    context.state = context.current()
    let scope = Scope(partition: wanted.partition)
    guard context.state.tables.isWritable(scope) else {
      throw .invalid("there is no partition \(scope.partition.goQuoted): create it first")
    }
    context.now = WallClock.now()
    var response = AutoConfigResponse()
    response.config = service.settings()
    response.config.datacenter = context.datacenter
    response.config.nodeName = wanted.node
    response.config.segmentName = wanted.segment
    response.config.partition = wanted.partition
    response.certificate = certificate
    response.caRoots = ConnectCARoots().evaluate(context.state).value
    response.extraCACertificates = service.manualAuthorities
    guard response.config.acl?.enabled == true else { return .immediate(response) }
    var token = ACLToken()
    token.description = MatchedPhrase.Stored.autoConfigToken(node: wanted.node)
    token.local = true
    var identity = ACLNodeIdentity()
    identity.nodeName = wanted.node
    identity.datacenter = context.datacenter
    token.nodeIdentities = [identity]
    context = context.in(scope)
    try TokenSet.begin(&token, context)
    try TokenSet.complete(&token, context.state)
    guard case .command(let command, let reply) = TokenSet.command(token, context) else { return .immediate(response) }
    return .command(command.in(scope)) { [response] (result) throws(ServerError) in
      var response = response
      let stored = try reply(result)
      var tokens = response.config.acl?.tokens ?? AutoConfigSettings.Tokens()
      tokens.agent = stored.secretID.revealed
      response.config.acl?.tokens = tokens
      return response
    }
  }
}
