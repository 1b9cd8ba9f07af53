import Basics
import Model
import NIOCore
import ProconsulAuthentication
import ProconsulCertificates
import ProconsulKernel
import TransportSecurity

/// What a server has for agents that are introduced to it (`auto_config.authorization`).
package struct AutoConfigService: Sendable {
  let authorizer: IntroductionAuthorizer
  let providers: any ProviderTransport
  /// The settings of every agent: keys of gossip may have changed since the last.
  let settings: @Sendable () -> AutoConfigSettings
  private let security: TransportSecurity

  /// - Parameter settings: what agents are to start with, without names and tokens.
  package init(
    authorizer: IntroductionAuthorizer, providers: any ProviderTransport, security: TransportSecurity,
    settings: @escaping @Sendable () -> AutoConfigSettings
  ) {
    self.authorizer = authorizer
    self.providers = providers
    self.security = security
    self.settings = settings
  }

  /// PEM; the authorities of the servers' own certificates.
  var manualAuthorities: [String] { security.manualAuthorities.map { SignedCertificate.pem(der: $0) } }
}

/// Gives a new agent its settings, a token and a certificate. The leader does it: the token is logged.
package struct InitialConfiguration: WriteRequest {
  package static let method = "AutoConfig.InitialConfiguration"
  /// The introduction decides.
  package static var authorizesItself: Bool { true }
  let wanted: AutoConfigRequest

  package init(_ wanted: AutoConfigRequest) { self.wanted = wanted }

  package var request: AutoConfigCall { AutoConfigCall(wanted) }
  package init(request: AutoConfigCall) { wanted = request.message }
  package func response(_ reply: AutoConfigResponse) -> AutoConfigAnswer { AutoConfigAnswer(reply) }
  package func reply(_ response: AutoConfigAnswer) -> AutoConfigResponse { response.message }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<AutoConfigResponse> {
    guard let service = context.autoConfiguration else { throw .invalid("Auto Config is disabled") }
    guard wanted.datacenter == context.datacenter else {
      throw .invalid(
        "invalid datacenter \(wanted.datacenter.goQuoted) - agent auto configuration cannot target a remote datacenter")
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

  /// What is to be signed, and by whom; nil for an agent that does not want a certificate.
  private func signingRequest(_ context: WriteContext) throws(ServerError) -> (
    any CertificateSigner, LeafSigningRequest
  )? {
    if wanted.csr.isEmpty { return nil }
    let authority = try context.requireAuthority()
    let request = try LeafSigningRequest(pem: wanted.csr)
    guard case .agent(_, let node) = request.identity.kind else {
      throw .invalid("SPIFFE ID in CSR must be an agent ID")
    }
    guard node == wanted.node else {
      throw .invalid(
        "Spiffe ID agent name (\(node)) of the certificate signing request is not for the correct node (\(wanted.node))"
      )
    }
    return (authority, request)
  }

  /// The last step: a token, where there is access control, and all of it together.
  private func configure(
    _ service: AutoConfigService, _ context: WriteContext, certificate: IssuedCertificate?
  ) throws(ServerError) -> PreparedWrite<AutoConfigResponse> {
    var context = context
    context.state = context.current()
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
    token.description = "Auto Config Token for Node \(wanted.node.goQuoted)"
    token.local = true
    var identity = ACLNodeIdentity()
    identity.nodeName = wanted.node
    identity.datacenter = context.datacenter
    token.nodeIdentities = [identity]
    try TokenSet.begin(&token, context)
    try TokenSet.complete(&token, context.state)
    guard case .command(let command, let reply) = TokenSet.command(token, context) else { return .immediate(response) }
    return .command(command) { [response] (result) throws(ServerError) in
      var response = response
      let stored = try reply(result)
      var tokens = response.config.acl?.tokens ?? AutoConfigSettings.Tokens()
      tokens.agent = stored.secretID.revealed
      response.config.acl?.tokens = tokens
      return response
    }
  }
}
