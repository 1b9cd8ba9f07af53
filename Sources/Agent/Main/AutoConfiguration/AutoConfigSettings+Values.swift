import Model
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulCA

// The settings that servers send to new agents, for both sides.

extension AutoConfigSettings {
  /// The settings as a configuration source. Settings that the servers omit remain the agent's own.
  var values: SettingValues {
    var values = SettingValues()
    func set(_ path: String, _ text: String) { if !text.isEmpty { values[path] = .string(text) } }
    set("datacenter", datacenter)
    set("primary_datacenter", primaryDatacenter)
    set("node_name", nodeName)
    if hasTenancy { values["tenancy.enabled"] = true }
    if let acl {
      values["acl.enabled"] = .bool(acl.enabled)
      set("acl.policy_ttl", acl.policyTTL)
      set("acl.role_ttl", acl.roleTTL)
      set("acl.token_ttl", acl.tokenTTL)
      set("acl.down_policy", acl.downPolicy)
      set("acl.default_policy", acl.defaultPolicy)
      values["acl.enable_key_list_policy"] = .bool(acl.enableKeyListPolicy)
      values["acl.enable_token_persistence"] = .bool(acl.enableTokenPersistence)
      set("acl.tokens.initial_management", acl.tokens?.initialManagement ?? "")
      set("acl.tokens.replication", acl.tokens?.replication ?? "")
      set("acl.tokens.agent_recovery", acl.tokens?.agentRecovery ?? "")
      set("acl.tokens.default", acl.tokens?.default ?? "")
      set("acl.tokens.agent", acl.tokens?.agent ?? "")
    }
    if let encryption = gossip?.encryption, !encryption.key.isEmpty {
      set("encrypt", encryption.key)
      values["encrypt_verify_incoming"] = .bool(encryption.verifyIncoming)
      values["encrypt_verify_outgoing"] = .bool(encryption.verifyOutgoing)
    }
    if let addresses = gossip?.retryJoinLAN, !addresses.isEmpty {
      values["retry_join"] = .array(addresses.map { .string($0) })
    }
    if let tls {
      if tls.verifyOutgoing { values["tls.internal_rpc.verify_outgoing"] = true }
      if tls.verifyServerHostname { values["tls.internal_rpc.verify_server_hostname"] = true }
      let version = RuntimeConfiguration.TLS.Version(legacyName: tls.minVersion)
      set("tls.defaults.tls_min_version", version?.rawValue ?? tls.minVersion)
      // Before 1.12, Consul sends cipher suites with TLS 1.3, too, although they do not apply to it.
      if version != .tls13 { set("tls.defaults.tls_cipher_suites", Self.usableSuites(tls.cipherSuites)) }
    }
    return values
  }

  /// The suites of a server's list that this agent has; one is enough to connect. If it has none, the whole list, so that
  /// validation names them.
  private static func usableSuites(_ list: String) -> String {
    let usable = list.split(separator: ",")
      .map { $0.hasSuffix("CHACHA20_POLY1305") ? "\($0)_SHA256" : String($0) }
      .filter(RuntimeConfiguration.TLS.supportedSuites.contains)
    return usable.isEmpty ? list : usable.joined(separator: ",")
  }

  /// The settings that a server with this configuration sends to all agents.
  ///
  /// - Parameters:
  ///   - key: the gossip key in base64; nil without encryption.
  ///   - servers: addresses to join.
  init(_ configuration: RuntimeConfiguration, key: String?, servers: [String]) {
    self.init()
    primaryDatacenter = configuration.primaryDatacenter
    hasTenancy = configuration.hasTenancy
    var acl = ACL()
    acl.enabled = configuration.acl.enabled
    acl.policyTTL = configuration.acl.policyTTL.description
    acl.roleTTL = configuration.acl.roleTTL > .zero ? configuration.acl.roleTTL.description : ""
    acl.tokenTTL = configuration.acl.tokenTTL.description
    acl.downPolicy = configuration.acl.downPolicy
    acl.defaultPolicy = configuration.acl.defaultPolicy
    acl.enableKeyListPolicy = configuration.acl.enableKeyListPolicy
    acl.enableTokenPersistence = configuration.acl.enableTokenPersistence
    self.acl = acl
    var gossip = Gossip()
    if let key {
      var encryption = Encryption()
      encryption.key = key
      encryption.verifyIncoming = configuration.encryption.verifyIncoming
      encryption.verifyOutgoing = configuration.encryption.verifyOutgoing
      gossip.encryption = encryption
    }
    gossip.retryJoinLAN = servers
    self.gossip = gossip
    var tls = TLS()
    tls.verifyOutgoing = configuration.tls.internalRPC.verifyOutgoing
    tls.verifyServerHostname = configuration.tls.internalRPC.verifyServerHostname
    tls.cipherSuites = configuration.tls.internalRPC.cipherSuites.joined(separator: ",")
    // TLS 1.2 is the default of all agents. All releases of Consul know the legacy names.
    let version = configuration.tls.internalRPC.minVersion
    tls.minVersion = version == .tls12 ? "" : version.legacyName ?? ""
    self.tls = tls
  }
}
