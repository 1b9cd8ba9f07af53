package import Model

// ACLs, automatic certificates and configuration, and the service mesh.
extension RuntimeConfiguration {
  package struct ACL: Sendable, Equatable {
    /// Secrets of the agent's own tokens; empty: none.
    package struct Tokens: Sendable, Equatable {
      package var initialManagement: String
      package var `default`: String
      package var agent: String
      package var agentRecovery: String
      package var replication: String
      package var configFileServiceRegistration: String
      package var dns: String
    }

    package var enabled: Bool
    /// `allow` or `deny`; validated at start.
    package var defaultPolicy: String
    /// `allow`, `deny`, `extend-cache` or `async-cache`; validated at start.
    package var downPolicy: String
    package var tokenTTL: GoDuration
    package var policyTTL: GoDuration
    /// 0: the same as `policyTTL`.
    package var roleTTL: GoDuration
    package var enableKeyListPolicy: Bool
    /// Whether denied requests are only recorded, not rejected.
    package var dryRun: Bool
    package var enableTokenReplication: Bool
    package var enableTokenPersistence: Bool
    package var tokens: Tokens

    init(_ reader: inout SettingReader) {
      enabled = reader.bool("acl.enabled")
      defaultPolicy = reader.string("acl.default_policy")
      downPolicy = reader.string("acl.down_policy")
      tokenTTL = reader.duration("acl.token_ttl")
      policyTTL = reader.duration("acl.policy_ttl")
      roleTTL = reader.duration("acl.role_ttl")
      enableKeyListPolicy = reader.bool("acl.enable_key_list_policy")
      dryRun = reader.bool("acl.dry_run")
      enableTokenReplication = reader.bool("acl.enable_token_replication")
      enableTokenPersistence = reader.bool("acl.enable_token_persistence")
      tokens = Tokens(
        initialManagement: reader.string("acl.tokens.initial_management"), default: reader.string("acl.tokens.default"),
        agent: reader.string("acl.tokens.agent"), agentRecovery: reader.string("acl.tokens.agent_recovery"),
        replication: reader.string("acl.tokens.replication"),
        configFileServiceRegistration: reader.string("acl.tokens.config_file_service_registration"),
        dns: reader.string("acl.tokens.dns"))
    }
  }

  /// Certificates issued by the servers to clients.
  package struct AutoEncrypt: Sendable, Equatable {
    package var tls: Bool
    package var allowTLS: Bool
    package var dnsSANs: [String]
    package var ipSANs: [IPAddress]

    init(_ reader: inout SettingReader) {
      tls = reader.bool("auto_encrypt.tls")
      allowTLS = reader.bool("auto_encrypt.allow_tls")
      dnsSANs = reader.strings("auto_encrypt.dns_san")
      ipSANs = reader.addressList("auto_encrypt.ip_san")
    }
  }

  /// Security configuration sent by the servers to clients.
  package struct AutoConfig: Sendable, Equatable {
    package struct Authorizer: Sendable, Equatable {
      package var enabled: Bool
      package var claimAssertions: [String]
      package var claimMappings: [String: String]
      package var listClaimMappings: [String: String]
      package var supportedAlgorithms: [String]
      package var boundAudiences: [String]
      package var boundIssuer: String
      package var oidcDiscoveryURL: String
      package var oidcDiscoveryCACertificate: String
      package var jwksURL: String
      package var jwksCACertificate: String
      package var validationPublicKeys: [String]
      package var expirationLeeway: GoDuration
      package var notBeforeLeeway: GoDuration
      package var clockSkewLeeway: GoDuration
    }

    package var enabled: Bool
    package var introToken: String
    package var introTokenFile: String
    package var serverAddresses: [String]
    package var dnsSANs: [String]
    package var ipSANs: [IPAddress]
    package var authorizer: Authorizer

    init(_ reader: inout SettingReader, _ host: HostEnvironment) {
      /// Environment variables take precedence.
      func value(_ path: String, _ variable: String) -> String {
        host.variable(variable).flatMap { $0.isEmpty ? nil : $0 } ?? reader.string(path)
      }
      enabled = reader.bool("auto_config.enabled")
      introToken = value("auto_config.intro_token", "CONSUL_INTRO_TOKEN")
      introTokenFile = value("auto_config.intro_token_file", "CONSUL_INTRO_TOKEN_FILE")
      serverAddresses = reader.expandedStrings("auto_config.server_addresses")
      dnsSANs = reader.strings("auto_config.dns_sans")
      ipSANs = reader.addressList("auto_config.ip_sans")
      authorizer = Self.authorizer(&reader)
    }

    private static func authorizer(_ reader: inout SettingReader) -> Authorizer {
      let block = "auto_config.authorization.static"
      return Authorizer(
        enabled: reader.bool("auto_config.authorization.enabled"),
        claimAssertions: reader.strings("\(block).claim_assertions"),
        claimMappings: reader.stringMap("\(block).claim_mappings"),
        listClaimMappings: reader.stringMap("\(block).list_claim_mappings"),
        supportedAlgorithms: reader.strings("\(block).jwt_supported_algs"),
        boundAudiences: reader.strings("\(block).bound_audiences"), boundIssuer: reader.string("\(block).bound_issuer"),
        oidcDiscoveryURL: reader.string("\(block).oidc_discovery_url"),
        oidcDiscoveryCACertificate: reader.string("\(block).oidc_discovery_ca_cert"),
        jwksURL: reader.string("\(block).jwks_url"), jwksCACertificate: reader.string("\(block).jwks_ca_cert"),
        validationPublicKeys: reader.strings("\(block).jwt_validation_pub_keys"),
        expirationLeeway: reader.duration("\(block).expiration_leeway"),
        notBeforeLeeway: reader.duration("\(block).not_before_leeway"),
        clockSkewLeeway: reader.duration("\(block).clock_skew_leeway"))
    }
  }

  /// The service mesh.
  package struct Connect: Sendable, Equatable {
    package var enabled: Bool
    /// Empty: the built-in one.
    package var caProvider: String
    /// Options of the provider under their API names (`LeafCertTTL`).
    package var caConfig: DynamicMap
    package var meshGatewayWANFederation: Bool
    /// Networks for virtual IPs; "" if not set.
    package var virtualIPv4Range: String
    package var virtualIPv6Range: String
    /// Whether built-in proxies run even if the agent runs as root.
    package var allowManagedProxyAsRoot: Bool
    /// Whether services registered over HTTP may have built-in proxies.
    package var allowManagedProxyAPIRegistration: Bool

    init(_ reader: SettingReader) {
      enabled = reader.bool("connect.enabled")
      caProvider = reader.string("connect.ca_provider")
      meshGatewayWANFederation = reader.bool("connect.enable_mesh_gateway_wan_federation")
      virtualIPv4Range = reader.string("connect.virtual_ip_cidr_v4")
      virtualIPv6Range = reader.string("connect.virtual_ip_cidr_v6")
      allowManagedProxyAsRoot = reader.bool("connect.proxy.allow_managed_root")
      allowManagedProxyAPIRegistration = reader.bool("connect.proxy.allow_managed_api_registration")
      caConfig = DynamicMap(
        DynamicObject(reader.values.object("connect.ca_config").map { (Self.apiName($0.key), $0.value) }))
    }

    /// `leaf_cert_ttl` is `LeafCertTTL` in the API. Keys already in API form are unchanged.
    static func apiName(_ key: String) -> String {
      guard key.contains("_") || key == key.lowercased() else { return key }
      let initialisms: [String: String] = [
        "ttl": "TTL", "csr": "CSR", "pki": "PKI", "ca": "CA", "tls": "TLS", "id": "ID", "arn": "ARN",
      ]
      return key.split(separator: "_").map { part in
        let word = part.lowercased()
        return initialisms[word] ?? word.prefix(1).uppercased() + word.dropFirst()
      }.joined()
    }
  }
}

extension SettingReader {
  /// A list of IP addresses.
  mutating func addressList(_ path: String) -> [IPAddress] {
    strings(path).enumerated().compactMap { index, text in
      if let address = IPAddress(text) { return address }
      problem("\(path)[\(index)]: invalid ip address: \(text)")
      return nil
    }
  }
}
