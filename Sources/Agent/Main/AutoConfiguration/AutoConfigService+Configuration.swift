import Basics
import Model
import ProconsulAgentConfiguration
import ProconsulAuthentication
import ProconsulCA
import ProconsulServer
import TransportSecurity

extension AutoConfigService {
  /// Nil on servers without `auto_config.authorization`.
  ///
  /// - Throws: `AgentError.configuration` for invalid authorizer settings.
  init?(
    _ configuration: RuntimeConfiguration, security: TransportSecurity, keyrings: KeyringStore, members: MemberTable
  ) throws(AgentError) {
    guard let authorizer = try IntroductionAuthorizer.make(configuration) else { return nil }
    self.init(authorizer: authorizer, providers: OutboundClient.shared, security: security) { [configuration] in
      let servers = members.members().filter { ServerMember($0) != nil && $0.status == .alive }
      return AutoConfigSettings(
        configuration, key: keyrings.primaryKey(wan: false),
        servers: servers.map { HostAndPort.join($0.address, $0.port) })
    }
  }
}

extension IntroductionAuthorizer {
  /// Nil without `auto_config.authorization`.
  static func make(_ configuration: RuntimeConfiguration) throws(AgentError) -> IntroductionAuthorizer? {
    let settings = configuration.autoConfig.authorizer
    guard settings.enabled else { return nil }
    do throws(AuthenticationError) {
      return try IntroductionAuthorizer(settings.method, assertions: settings.claimAssertions)
    } catch {
      throw .configuration("auto_config.authorization.static has invalid configuration: \(error)")
    }
  }
}

extension RuntimeConfiguration.AutoConfig.Authorizer {
  /// The settings as the configuration of a `jwt` auth method.
  var method: DynamicMap {
    func list(_ texts: [String]) -> Dynamic { .array(texts.map { .string($0) }) }
    func map(_ texts: [String: String]) -> Dynamic {
      .object(DynamicObject(texts.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }))
    }
    return DynamicMap(
      DynamicObject([
        ("JWTValidationPubKeys", list(validationPublicKeys)), ("JWKSURL", .string(jwksURL)),
        ("JWKSCACert", .string(jwksCACertificate)), ("OIDCDiscoveryURL", .string(oidcDiscoveryURL)),
        ("OIDCDiscoveryCACert", .string(oidcDiscoveryCACertificate)), ("JWTSupportedAlgs", list(supportedAlgorithms)),
        ("BoundAudiences", list(boundAudiences)), ("BoundIssuer", .string(boundIssuer)),
        ("ExpirationLeeway", .string("\(expirationLeeway)")),
        ("NotBeforeLeeway", .string("\(notBeforeLeeway)")),
        ("ClockSkewLeeway", .string("\(clockSkewLeeway)")), ("ClaimMappings", map(claimMappings)),
        ("ListClaimMappings", map(listClaimMappings)),
      ]))
  }
}
