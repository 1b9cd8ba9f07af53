import Model

// ACLs, gossip encryption, TLS, automatic certificates.
extension SettingTable {
  static let accessControl: [Setting] = [
    Setting("acl.enabled", .bool, default: false, debug: "ACLsEnabled", "Enables the ACL system."),
    Setting(
      "acl.default_policy", .string, default: "allow", "Default policy if no rule of a token matches: allow or deny."),
    Setting(
      "default_intention_policy", .string, default: "",
      """
      Default policy if no intention matches: allow or deny. If empty, acl.default_policy applies, or allow if ACLs \
      are disabled.
      """),
    Setting(
      "acl.down_policy", .string, default: "extend-cache",
      "Policy if tokens cannot be resolved: allow, deny, extend-cache or async-cache."),
    Setting("acl.token_ttl", .duration, default: "30s", "How long resolved tokens are cached."),
    Setting("acl.policy_ttl", .duration, default: "30s", "How long resolved policies are cached."),
    Setting(
      "acl.role_ttl", .duration, default: "0s",
      "How long resolved roles are cached. With 0, they are cached as long as policies."),
    Setting(
      "tenancy.enabled", .bool, default: false,
      "Enables namespaces and admin partitions. Set it on every agent, starting with the servers."),
    Setting(
      "tenancy.claim_enterprise", .bool, default: false,
      """
      Adds `+ent` to the version in `/v1/agent/self`. Nomad places a job that sets `partition` only on nodes whose \
      agent reports this suffix.
      """),
    Setting(
      "acl.enable_key_list_policy", .bool, default: false, debug: "ACLEnableKeyListPolicy",
      "Requires `list` permission on the prefix for recursive key reads."),
    Setting(
      "acl.dry_run", .bool, default: false,
      """
      Allows requests that ACLs would deny, and lists them at `GET /v1/acl/dry-run`. Use it to find the permissions \
      that a cluster needs before you set `default_policy` to `deny`. The ACL endpoints stay protected.
      """),
    Setting(
      "acl.enable_token_replication", .bool, default: false, debug: "ACLTokenReplication",
      """
      In a secondary datacenter: replicates the global tokens, so that they work while the primary datacenter is \
      unreachable. Also enables local tokens. Policies and roles are always replicated.
      """),
    Setting(
      "acl.enable_token_persistence", .bool, default: false, debug: "ACLTokens.EnablePersistence",
      "Persists tokens set over HTTP across restarts."),
    Setting(
      "acl.tokens.initial_management", .string, default: "", traits: [.secret], debug: "ACLInitialManagementToken",
      "Secret of the initial management token, created by the leader."),
    Setting(
      "acl.tokens.default", .string, default: "", traits: [.secret], reload: .tokens,
      debug: "ACLTokens.ACLDefaultToken",
      "Token for requests without a token."),
    Setting(
      "acl.tokens.agent", .string, default: "", traits: [.secret], reload: .tokens, debug: "ACLTokens.ACLAgentToken",
      "Token for the agent's own requests. Defaults to the default token."),
    Setting(
      "acl.tokens.agent_recovery", .string, default: "", traits: [.secret], reload: .tokens,
      debug: "ACLTokens.ACLAgentRecoveryToken",
      "Token for the agent's endpoints while no server is available to resolve tokens."),
    Setting(
      "acl.tokens.replication", .string, default: "", traits: [.secret], reload: .tokens,
      debug: "ACLTokens.ACLReplicationToken",
      """
      Token that servers in a secondary datacenter use to replicate policies, roles and tokens. It needs acl = \
      "read", or "write" if tokens are replicated.
      """),
    Setting(
      "acl.tokens.config_file_service_registration", .string, default: "", traits: [.secret], reload: .tokens,
      debug: "ACLTokens.ACLConfigFileRegistrationToken",
      "Token that registers the services and checks in configuration files that have no token of their own."),
    Setting(
      "acl.tokens.dns", .string, default: "", traits: [.secret], reload: .tokens, debug: "ACLTokens.ACLDNSToken",
      "Token for DNS queries. Defaults to the default token."),
    Setting(
      "acl.tokens.managed_service_provider", .blocks(serviceProviderToken), traits: [.enterprise],
      "Tokens for a managed service provider."),
    Setting(
      "acl.msp_disable_bootstrap", .bool, default: false, traits: [.enterprise],
      "Disables ACL bootstrapping over HTTP."),
  ]

  private static let serviceProviderToken: [Setting] = [
    Setting("accessor_id", .string, "Accessor of the token."),
    Setting("secret_id", .string, traits: [.secret], "Secret of the token."),
  ]

  static let encryption: [Setting] = [
    Setting(
      "encrypt", .string, default: "", traits: [.secret], debug: "EncryptKey",
      "Gossip encryption key: 16, 24 or 32 bytes in base64."),
    Setting(
      "encrypt_verify_incoming", .bool, default: true, debug: "StaticRuntimeConfig.EncryptVerifyIncoming",
      "Rejects unencrypted gossip."),
    Setting(
      "encrypt_verify_outgoing", .bool, default: true, debug: "StaticRuntimeConfig.EncryptVerifyOutgoing",
      "Sends only encrypted gossip."),
    Setting(
      "disable_keyring_file", .bool, default: false, debug: "DisableKeyringFile",
      "Does not persist the gossip keyring to files."),
  ]

  static let tls: [Setting] =
    interface("defaults", "all interfaces") + interface("https", "the HTTPS listener")
    + interface("grpc", "the gRPC listener with TLS") + interface("internal_rpc", "RPC between agents and servers") + [
      Setting(
        "tls.grpc.use_auto_cert", .bool, default: false, debug: "TLS.GRPC.UseAutoCert",
        "The gRPC listener presents the certificate issued by the servers."),
      Setting(
        "server_name", .string, default: "", debug: "ServerName", "Name in the certificate, instead of the node name."),
    ]

  /// The options of each TLS interface. Those not set default to `tls.defaults`.
  private static func interface(_ name: String, _ description: String) -> [Setting] {
    let block = "tls." + name
    let debugBlocks = ["https": "TLS.HTTPS", "grpc": "TLS.GRPC", "internal_rpc": "TLS.InternalRPC"]
    func shown(_ field: String) -> String? { debugBlocks[name].map { "\($0).\(field)" } }
    return [
      Setting(
        "\(block).ca_file", .string, reload: .tls, debug: shown("CAFile"),
        "File with the CA certificates for \(description) (PEM)."),
      Setting(
        "\(block).ca_path", .string, reload: .tls, debug: shown("CAPath"),
        "Directory with the CA certificates for \(description) (PEM)."),
      Setting(
        "\(block).cert_file", .string, reload: .tls, debug: shown("CertFile"),
        "File with the certificate for \(description) (PEM)."),
      Setting(
        "\(block).key_file", .string, traits: [.secret], reload: .tls, debug: shown("KeyFile"),
        "File with the private key for \(description) (PEM)."),
      Setting(
        "\(block).tls_min_version", .string, reload: .tls, debug: shown("TLSMinVersion"),
        "Minimum TLS version for \(description): TLSv1_0 to TLSv1_3; defaults to TLSv1_2."),
      Setting(
        "\(block).tls_cipher_suites", .string, reload: .tls, debug: shown("CipherSuites"),
        "Cipher suites for \(description) up to TLS 1.2, separated by commas."),
      Setting(
        "\(block).tls_ecdh_curves", .string, reload: .tls,
        "Key exchange groups for \(description), separated by commas: X25519MLKEM768, X25519, P-256, P-384, P-521; "
          + "defaults to the first four."),
      Setting(
        "\(block).verify_incoming", .bool, reload: .tls, debug: shown("VerifyIncoming"),
        "Requires client certificates for \(description)."),
      Setting(
        "\(block).verify_outgoing", .bool, reload: name == "grpc" ? nil : .tls,
        inert: name == "grpc" ? .unnecessary("the agent opens no gRPC connections") : nil,
        debug: shown("VerifyOutgoing"),
        "Outgoing connections for \(description) use TLS and verify the server's certificate."),
      Setting(
        "\(block).verify_server_hostname", .bool, reload: .tls, debug: shown("VerifyServerHostname"),
        """
        Requires servers to present a certificate for server.<datacenter>.<domain>. Valid in tls.defaults and \
        tls.internal_rpc.
        """),
    ]
  }

  static let automaticTLS: [Setting] = [
    Setting(
      "auto_encrypt.tls", .bool, default: false, debug: "AutoEncryptTLS",
      "Clients request their certificate from the servers."),
    Setting(
      "auto_encrypt.allow_tls", .bool, default: false, debug: "AutoEncryptAllowTLS",
      "Servers issue certificates to clients."),
    Setting(
      "auto_encrypt.dns_san", .strings, default: [], debug: "AutoEncryptDNSSAN",
      "DNS names to request in the certificate."),
    Setting(
      "auto_encrypt.ip_san", .strings, default: [], debug: "AutoEncryptIPSAN",
      "IP addresses to request in the certificate."),
    Setting(
      "auto_config.enabled", .bool, default: false, debug: "AutoConfig.Enabled",
      "Clients request their security configuration from the servers."),
    Setting(
      "auto_config.intro_token", .string, default: "", traits: [.secret], debug: "AutoConfig.IntroToken",
      "JWT that authorizes the client."),
    Setting(
      "auto_config.intro_token_file", .string, default: "", debug: "AutoConfig.IntroTokenFile",
      "File with the intro token."),
    Setting(
      "auto_config.server_addresses", .strings, default: [], debug: "AutoConfig.ServerAddresses",
      "Servers to request the configuration from. Entries have the same forms as in `retry_join`."),
    Setting(
      "auto_config.dns_sans", .strings, default: [], debug: "AutoConfig.DNSSANs",
      "DNS names to request in the certificate."),
    Setting(
      "auto_config.ip_sans", .strings, default: [], debug: "AutoConfig.IPSANs",
      "IP addresses to request in the certificate."),
    Setting(
      "auto_config.authorization.enabled", .bool, default: false, debug: "AutoConfig.Authorizer.Enabled",
      "Servers answer `auto_config` requests."),
    Setting(
      "auto_config.authorization.static.allow_reuse", .bool, default: false,
      inert: .unnecessary("a JWT is valid until it expires"), debug: "AutoConfig.Authorizer.AllowReuse",
      "Allows using a JWT more than once."),
    Setting(
      "auto_config.authorization.static.claim_assertions", .strings, default: [],
      debug: "AutoConfig.Authorizer.ClaimAssertions",
      "Filter expressions that the claims must match; ${node} is the client's node name."),
    Setting(
      "auto_config.authorization.static.claim_mappings", .stringMap,
      debug: "AutoConfig.Authorizer.AuthMethod.Config.ClaimMappings", "Maps claims to names for the assertions."),
    Setting(
      "auto_config.authorization.static.list_claim_mappings", .stringMap,
      debug: "AutoConfig.Authorizer.AuthMethod.Config.ListClaimMappings",
      "Maps list claims to names for the assertions."),
    Setting(
      "auto_config.authorization.static.jwt_supported_algs", .strings,
      debug: "AutoConfig.Authorizer.AuthMethod.Config.JWTSupportedAlgs", "Accepted signature algorithms."),
    Setting(
      "auto_config.authorization.static.bound_audiences", .strings,
      debug: "AutoConfig.Authorizer.AuthMethod.Config.BoundAudiences",
      "Accepted audiences; the JWT must have at least one."),
    Setting(
      "auto_config.authorization.static.bound_issuer", .string, default: "",
      debug: "AutoConfig.Authorizer.AuthMethod.Config.BoundIssuer", "Required issuer of the JWT."),
    Setting(
      "auto_config.authorization.static.oidc_discovery_url", .string, default: "",
      debug: "AutoConfig.Authorizer.AuthMethod.Config.OIDCDiscoveryURL", "OIDC discovery URL of the issuer."),
    Setting(
      "auto_config.authorization.static.oidc_discovery_ca_cert", .string, default: "",
      debug: "AutoConfig.Authorizer.AuthMethod.Config.OIDCDiscoveryCACert",
      "CA certificate of the discovery server (PEM)."),
    Setting(
      "auto_config.authorization.static.jwks_url", .string, default: "",
      debug: "AutoConfig.Authorizer.AuthMethod.Config.JWKSURL", "URL of the issuer's key set."),
    Setting(
      "auto_config.authorization.static.jwks_ca_cert", .string, default: "",
      debug: "AutoConfig.Authorizer.AuthMethod.Config.JWKSCACert", "CA certificate of the key set's server (PEM)."),
    Setting(
      "auto_config.authorization.static.jwt_validation_pub_keys", .strings,
      debug: "AutoConfig.Authorizer.AuthMethod.Config.JWTValidationPubKeys", "Public keys of the issuer (PEM)."),
    Setting(
      "auto_config.authorization.static.expiration_leeway", .duration, default: "0s",
      "Tolerance for the JWT's expiry time. 0 means 150 seconds, and a negative value means no tolerance."),
    Setting(
      "auto_config.authorization.static.not_before_leeway", .duration, default: "0s",
      "Tolerance for the JWT's not-before time. 0 means 150 seconds, and a negative value means no tolerance."),
    Setting(
      "auto_config.authorization.static.clock_skew_leeway", .duration, default: "0s",
      """
      Tolerance for clock skew in all of the JWT's times. 0 means 60 seconds, and a negative value means no \
      tolerance.
      """),
  ]
}
