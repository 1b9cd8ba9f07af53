import Model

extension IngressGateway: EntryRules {
  mutating func normalize() {
    for index in listeners.indices {
      let text = listeners[index].protocol.lowercased()
      listeners[index].protocol = text.isEmpty ? ServiceProtocol.fallback : text
    }
  }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try TLSRules.check(minimum: tls.tlsMinVersion, maximum: tls.tlsMaxVersion, suites: tls.cipherSuites)
    var ports: Set<Int> = []
    for listener in listeners {
      try require(
        ports.insert(listener.port).inserted, "two listeners use port \(listener.port); merge them, or move one")
      try listener.check(gateway: tls)
    }
    try require(!name.isEmpty, "Name is required")
  }
}

extension IngressListener {
  fileprivate func check(gateway: GatewayTLSConfig) throws(ConfigEntryError) {
    let place = "(listener on port \(port))"
    try require(
      ServiceProtocol(rawValue: `protocol`) != nil,
      "an ingress gateway cannot listen for '\(`protocol`)'; set Protocol to tcp, http, http2 or grpc")
    if let tls {
      try TLSRules.check(minimum: tls.tlsMinVersion, maximum: tls.tlsMaxVersion, suites: tls.cipherSuites)
      try tls.sds?.check(gateway: gateway, "listener \(place)")
    }
    try require(!services.isEmpty, "the listener on port \(port) has no Services; add one, or remove the listener")
    try require(
      ServiceProtocol.hasRequests(`protocol`) || services.count == 1,
      "a tcp listener cannot tell services apart; give each its own port, or use an HTTP protocol \(place)")
    var names: Set<[String]> = []
    var hosts: Set<String> = []
    let hasTLS = gateway.enabled || tls?.enabled == true
    for service in services {
      try service.check(hasRequests: ServiceProtocol.hasRequests(`protocol`), place)
      try require(
        names.insert([service.namespace, service.name]).inserted,
        "the service \(service.name) is listed twice; remove one \(place)")
      try service.tls?.sds?.check(gateway: gateway, "service \(service.name.goQuoted) on listener on port \(port)")
      try require(
        service.tls?.sds?.certResource.isEmpty != false || !service.hosts.isEmpty,
        "a service's own certificate is selected by host name; add Hosts, or remove TLS.SDS.CertResource "
          + "(service \(service.name.goQuoted) on listener on port \(port))")
      for host in service.hosts {
        try require(hosts.insert(host).inserted, "a host is listed twice; assign each host to one service \(place)")
        try require(
          host != "*" || !hasTLS,
          "the gateway's TLS certificate cannot cover the host '*'; list DNS names instead")
        try require(
          host.isDomainName,
          "the host \(host.goQuoted) is not a valid DNS name; use labels of 1 to 63 bytes, separated by dots")
        try require(
          host == "*" || host.hasOnlyLeadingWildcard,
          "the host \(host.goQuoted) has a misplaced '*'; use it as the whole first label, as in *.example.com")
      }
    }
  }
}

extension IngressService {
  fileprivate func check(hasRequests: Bool, _ place: String) throws(ConfigEntryError) {
    try require(!name.isEmpty, "a service has no Name; name it, or use \"*\" for all services \(place)")
    try require(
      name != "*" || hasRequests,
      "a tcp listener leads to a single service; name it in place of \"*\", or use an HTTP protocol \(place)")
    try require(
      hosts.isEmpty || hasRequests,
      "a tcp listener cannot match Hosts; remove them, or use an HTTP protocol \(place)")
    try require(
      hosts.isEmpty || name != "*", "Hosts cannot lead to the service \"*\"; name a service, or remove them \(place)")
  }
}

extension GatewayTLSSDSConfig {
  /// Missing parts may be set for the whole gateway, except for the certificate.
  func check(gateway: GatewayTLSConfig, _ place: String) throws(ConfigEntryError) {
    try require(
      clusterName.isEmpty || !certResource.isEmpty,
      "TLS.SDS names a cluster but no certificate; add CertResource to the \(place)")
    try require(
      certResource.isEmpty || !clusterName.isEmpty || gateway.sds?.clusterName.isEmpty == false,
      "TLS.SDS names a certificate but no cluster that serves it; add ClusterName to the \(place)")
  }
}

extension String {
  /// Whether labels and name have valid lengths for DNS (RFC 1035, section 2.3.4); characters are not checked.
  var isDomainName: Bool {
    let labels = (hasSuffix(".") ? dropLast() : self[...]).split(separator: ".", omittingEmptySubsequences: false)
    return utf8.count <= 254 && labels.allSatisfy { (1...63).contains($0.utf8.count) }
  }

  /// Whether a host name has no `*`, except as its whole first label.
  var hasOnlyLeadingWildcard: Bool {
    let rest = hasPrefix("*.") ? dropFirst(2) : self[...]
    return !rest.utf8.contains(UInt8(ascii: "*"))
  }
}
