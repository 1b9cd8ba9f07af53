package import Model

extension APIGateway: EntryRules {
  mutating func normalize() {
    for index in listeners.indices {
      listeners[index].protocol = listeners[index].protocol.lowercased()
      for certificate in listeners[index].tls.certificates.indices
      where listeners[index].tls.certificates[certificate].kind.isEmpty {
        listeners[index].tls.certificates[certificate].kind = ConfigEntryKind.inlineCertificate.rawValue
      }
    }
  }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try require(!listeners.isEmpty, "Listeners is empty; add a listener with a Name, a Port and a Protocol")
    try checkNames()
    try checkPorts()
    try TLSRules.check(
      minimum: tls.tlsMinVersion, maximum: tls.tlsMaxVersion, suites: tls.cipherSuites, prefix: "TLS: ")
    // A cluster alone is useful, because listeners and routes inherit it.
    if let sds = tls.sds, !sds.certResource.isEmpty { try sds.check(gateway: tls, "gateway") }
    try defaults?.check("Defaults")
    for listener in listeners { try listener.check(gateway: tls) }
    try requireName()
  }

  private func checkNames() throws(ConfigEntryError) {
    var names: Set<String> = []
    for listener in listeners {
      try require(
        listener.name.isName(allowing: "-"),
        "\(listener.name.goQuoted) cannot name a listener; use one or more letters, digits and dashes")
      try require(
        names.insert(listener.name).inserted, "two listeners are named \(listener.name.goQuoted); rename one")
    }
  }

  /// Listeners on the same port must be mergeable.
  private func checkPorts() throws(ConfigEntryError) {
    var byPort: [Int: APIGatewayListener] = [:]
    for listener in listeners {
      if let other = byPort[listener.port] {
        try require(
          other.protocol == listener.protocol && other.hostname == listener.hostname,
          "listeners \(other.name.goQuoted) and \(listener.name.goQuoted) share a port but differ in Protocol or "
            + "Hostname; align them or use separate ports")
        try require(
          other.requiresSameTokens(as: listener),
          "listeners \(other.name.goQuoted) and \(listener.name.goQuoted) share a port but require different JWTs; "
            + "align them or use separate ports")
      }
      byPort[listener.port] = listener
    }
  }
}

extension APIGatewayListener {
  fileprivate func check(gateway: GatewayTLSConfig) throws(ConfigEntryError) {
    try require(
      [.tcp, .http, .http2, .grpc].contains(ServiceProtocol(rawValue: `protocol`)),
      "an API gateway cannot listen for \(`protocol`.goQuoted); set Protocol to tcp, http, http2 or grpc")
    try require(
      hostname.isEmpty || ServiceProtocol.hasRequests(`protocol`),
      "a tcp listener cannot match a Hostname; remove it, or use the http protocol")
    try require((1...65535).contains(port), "listener Port \(port) is out of range; use 1 to 65535")
    try require(
      hostname.isEmpty || hostname.isDomainName,
      "Hostname \(hostname.goQuoted) is not a valid DNS name; use labels of 1 to 63 bytes, separated by dots")
    try require(
      hostname == "*" || hostname.hasOnlyLeadingWildcard,
      "Hostname \(hostname.goQuoted) has a misplaced '*'; use it as the whole first label, as in *.example.com")
    for certificate in tls.certificates {
      let kinds = [ConfigEntryKind.inlineCertificate, .fileSystemCertificate].map(\.rawValue)
      try require(
        kinds.contains(certificate.kind),
        "an entry of kind \(certificate.kind.goQuoted) holds no certificate; refer to an inline-certificate or "
          + "a file-system-certificate")
      try require(
        !certificate.name.isEmpty, "a certificate of a listener has no Name; name the config entry that holds it")
    }
    try TLSRules.check(minimum: tls.minVersion, maximum: tls.maxVersion, suites: tls.cipherSuites)
    let place = "listener \(name.goQuoted)"
    let versions = tls.versions(gateway: gateway)
    try TLSRules.check(
      minimum: versions.tlsMinVersion, maximum: versions.tlsMaxVersion, suites: [],
      prefix: "\(place), with the gateway's TLS: ")
    try tls.sds?.check(gateway: gateway, place)
    try require(
      tls.certificates.isEmpty || tls.sds?.certResource.isEmpty != false,
      "the \(place) has both TLS.Certificates and TLS.SDS; keep one")
    if let problem = RequestHeaderLimit.problem(maxRequestHeadersKB) { throw ConfigEntryError("\(place): \(problem)") }
    try override?.jwt?.check("\(place): Override.JWT")
    try self.default?.jwt?.check("\(place): Default.JWT")
    try require(
      tokenProviders.isEmpty || ServiceProtocol.hasRequests(`protocol`),
      "the \(place) speaks tcp and cannot verify a JWT; remove the requirement, or use the http protocol")
  }

  /// A request does not say for which listener of a port it is meant.
  fileprivate func requiresSameTokens(as other: APIGatewayListener) -> Bool {
    [\APIGatewayListener.override, \.default].allSatisfy { policy in
      let ours = self[keyPath: policy]?.jwt?.providers ?? []
      let theirs = other[keyPath: policy]?.jwt?.providers ?? []
      return ours == theirs
    }
  }
}

extension APIGatewayTLS {
  /// The versions and cipher suites of a listener. Unset fields fall back to the gateway's.
  package func versions(gateway: GatewayTLSConfig) -> MeshDirectionalTLSConfig {
    var versions = MeshDirectionalTLSConfig()
    versions.tlsMinVersion = minVersion.isEmpty ? gateway.tlsMinVersion : minVersion
    versions.tlsMaxVersion = maxVersion.isEmpty ? gateway.tlsMaxVersion : maxVersion
    versions.cipherSuites = cipherSuites.isEmpty ? gateway.cipherSuites : cipherSuites
    return versions
  }
}

/// Written only by the servers.
extension BoundAPIGateway: EntryRules {
  func validate() throws(ConfigEntryError) { try requireName() }
}

extension FileSystemCertificate: EntryRules {
  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try requireName()
  }
}
