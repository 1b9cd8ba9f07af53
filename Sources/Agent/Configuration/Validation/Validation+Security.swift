import Model

// Server role, keys, certificates and the service mesh.
extension Validation {
  // MARK: Servers

  static func checkServerRole(
    _ configuration: RuntimeConfiguration, _ warnings: inout [String]
  ) throws(ConfigurationError) {
    let isServer = configuration.isServer
    if configuration.connect.meshGatewayWANFederation {
      guard isServer else {
        throw .invalid("'connect.enable_mesh_gateway_wan_federation = true' requires 'server = true'")
      }
      guard configuration.connect.enabled else {
        throw .invalid("'connect.enable_mesh_gateway_wan_federation = true' requires 'connect.enabled = true'")
      }
      guard !configuration.nodeName.contains("/") else {
        throw .invalid(
          "node_name contains a slash, which connect.enable_mesh_gateway_wan_federation does not allow: rename the node"
        )
      }
    }
    if !configuration.join.primaryGateways.isEmpty {
      guard isServer else { throw .invalid("'primary_gateways' requires 'server = true'") }
      guard configuration.primaryDatacenter != configuration.datacenter else {
        throw .invalid(
          "primary_gateways is set, but this is the primary datacenter: remove it, or correct primary_datacenter")
      }
    }
    if configuration.connect.meshGatewayWANFederation, let obstacle = configuration.obstacleToGateways {
      warnings.append("Servers connect to other datacenters directly, not through mesh gateways: \(obstacle).")
    } else if !configuration.connect.meshGatewayWANFederation, !configuration.join.primaryGateways.isEmpty {
      warnings.append("The 'primary_gateways' option has no effect without connect.enable_mesh_gateway_wan_federation.")
    }
    try checkBootstrap(configuration, &warnings)
    if configuration.addresses.advertiseReconnectTimeout > .zero, isServer {
      throw .invalid("advertise_reconnect_timeout does not apply to servers: remove it")
    }
  }

  private static func checkBootstrap(
    _ configuration: RuntimeConfiguration, _ warnings: inout [String]
  ) throws(ConfigurationError) {
    let expected = configuration.bootstrapExpect
    if expected > 0, configuration.isDevelopment {
      throw .invalid("-dev runs a single server: remove bootstrap_expect")
    }
    if expected > 0, configuration.bootstrap {
      throw .invalid("bootstrap and bootstrap_expect are both set: remove bootstrap, unless this is the only server")
    }
    if expected > 0, !configuration.isServer { throw .invalid("'bootstrap_expect > 0' requires 'server = true'") }
    if expected == 1 { warnings.append("bootstrap_expect = 1 implies bootstrap = true") }
    if expected == 2 {
      warnings.append(
        "bootstrap_expect = 2: losing either server loses the quorum. Run three servers to survive one failure")
    } else if expected > 2, expected.isMultiple(of: 2) {
      warnings.append(
        "bootstrap_expect = \(expected): these servers survive no more failures than \(expected - 1) would. Run an odd number"
      )
    }
    if configuration.bootstrap || expected == 1 {
      warnings.append("bootstrap = true: this server elects itself, so no other server of the datacenter may set it")
      if configuration.readReplica {
        warnings.append("this server votes despite read_replica, because it elects itself: remove one of the options")
      }
    }
    if expected > 1 { warnings.append("bootstrap_expect > 0: expecting \(expected) servers") }
  }

  // MARK: Keys and certificates

  static func checkSecurity(
    _ configuration: RuntimeConfiguration, _ warnings: inout [String]
  ) throws(ConfigurationError) {
    if let problem = GossipKey.problem(configuration.encryption.key) {
      throw .invalid("encrypt has invalid key: \(problem)")
    }
    // Consider only a configured port, because servers default to 8503.
    if !configuration.addresses.grpc.isEmpty, configuration.addresses.grpcTLS.isEmpty {
      // Until Consul 1.14, a certificate turned on TLS at `ports.grpc`. A CA alone never did.
      if !configuration.tls.grpc.certFile.isEmpty || configuration.tls.grpc.useAutomaticCertificate {
        throw .invalid(
          "TLS is configured for gRPC, but only the plaintext port `ports.grpc` is open: set `ports.grpc_tls`")
      }
      if configuration.settings.bool("tls.grpc.verify_incoming") {
        warnings.append(
          "tls.grpc.verify_incoming does not protect the plaintext port `ports.grpc`: use `ports.grpc_tls`")
      }
    }
    if configuration.ports.grpc > 0, configuration.ports.grpc == configuration.ports.grpcTLS {
      throw .invalid("`ports.grpc` and `ports.grpc_tls` are equal: give each its own port")
    }
    try checkAutomaticConfiguration(configuration)
    let checks = configuration.checkSettings
    if checks.enableRemoteScripts, !configuration.acl.enabled, configuration.http.allowWriteFrom.isEmpty {
      warnings.append(
        "enable_script_checks lets anyone who can reach the HTTP API run commands on this host. Switch to "
          + "enable_local_script_checks, enable ACLs, or set http_config.allow_write_http_from")
    }
  }

  private static func checkAutomaticConfiguration(
    _ configuration: RuntimeConfiguration
  ) throws(ConfigurationError) {
    let automatic = configuration.autoConfig
    if automatic.enabled {
      guard !configuration.isServer else {
        throw .invalid("auto_config.enabled is for clients: on a server, set auto_config.authorization instead")
      }
      guard !configuration.autoEncrypt.tls else {
        throw .invalid("auto_config already provides the agent's certificate: remove auto_encrypt.tls")
      }
      let hasToken = !automatic.introToken.isEmpty || !automatic.introTokenFile.isEmpty
      guard hasToken else {
        throw .invalid(
          "auto_config has no intro token to present: set auto_config.intro_token, "
            + "auto_config.intro_token_file or CONSUL_INTRO_TOKEN")
      }
      guard !automatic.serverAddresses.isEmpty else {
        throw .invalid("auto_config has no server to ask: set auto_config.server_addresses")
      }
      guard configuration.tls.internalRPC.verifyOutgoing else {
        throw .invalid("auto_config needs TLS to the servers: set tls.internal_rpc.verify_outgoing")
      }
    }
    let authorizer = automatic.authorizer
    guard authorizer.enabled else { return }
    guard configuration.isServer else {
      throw .invalid("auto_config.authorization is for servers: on a client, set auto_config.enabled instead")
    }
    let sources = [
      !authorizer.jwksURL.isEmpty, !authorizer.validationPublicKeys.isEmpty, !authorizer.oidcDiscoveryURL.isEmpty,
    ]
    guard sources.filter({ $0 }).count == 1 else {
      throw .invalid(
        "auto_config.authorization.static needs a single source of keys: set jwt_validation_pub_keys, jwks_url or oidc_discovery_url"
      )
    }
  }

  // MARK: Mesh

  static func checkMesh(_ configuration: RuntimeConfiguration) throws(ConfigurationError) {
    let isPrimary = ["", configuration.datacenter].contains(configuration.primaryDatacenter)
    try CertificateAuthoritySettings.check(configuration.connect, isPrimary: isPrimary)
    _ = try configuration.initialConfigEntries()
    try VirtualIPSettings.check(configuration.connect)
    for (index, watch) in configuration.watches.enumerated() {
      if let problem = WatchSettings.problem(watch) { throw .invalid("watches[\(index)]: \(problem)") }
    }
  }
}
