import ProconsulMeshRules
import ProconsulOutbound

extension OutboundRoute {
  /// Builds the route to Vault. Unset options fall back to the environment variables of Vault's own client.
  init(_ options: VaultOptions.TLS, on machine: Machine) throws(CAOptionError) {
    self.init()
    trust = try Self.trust(options, machine)
    serverName = options.serverName.isEmpty ? machine.variable("VAULT_TLS_SERVER_NAME") : options.serverName
    switch (machine.variable("VAULT_CLIENT_CERT"), machine.variable("VAULT_CLIENT_KEY")) {
    case _ where !options.certFile.isEmpty: identity = .files(certificate: options.certFile, key: options.keyFile)
    case (let certificate?, let key?): identity = .files(certificate: certificate, key: key)
    case (nil, nil): break
    default: throw CAOptionError("VAULT_CLIENT_CERT and VAULT_CLIENT_KEY belong together: set both or neither")
    }
    for name in ["VAULT_HTTP_PROXY", "VAULT_PROXY_ADDR"] {
      guard let url = machine.variable(name) else { continue }
      do { proxy = .server(try HTTPProxy(url, source: name)) } catch { throw CAOptionError(error.reason) }
    }
  }

  private static func trust(_ options: VaultOptions.TLS, _ machine: Machine) throws(CAOptionError) -> Trust {
    if options.skipsVerification { return .unverified }
    if !(options.caFile + options.caPath).isEmpty { return .files(file: options.caFile, directory: options.caPath) }
    switch machine.variable("VAULT_SKIP_VERIFY")?.lowercased() {
    case "1", "t", "true": return .unverified
    case nil, "0", "f", "false": break
    default: throw CAOptionError("VAULT_SKIP_VERIFY must be true or false")
    }
    if let file = machine.variable("VAULT_CACERT") { return .files(file: file) }
    if let pem = machine.variable("VAULT_CACERT_BYTES") { return .authorities(pem) }
    return machine.variable("VAULT_CAPATH").map { .files(file: "", directory: $0) } ?? .system
  }
}
