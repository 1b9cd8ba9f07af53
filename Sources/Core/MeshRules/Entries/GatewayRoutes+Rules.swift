package import Model

extension HTTPRoute: EntryRules {
  mutating func normalize() {
    parents.normalizeParents()
    for rule in rules.indices {
      for match in rules[rule].matches.indices { rules[rule].matches[match].normalize() }
      rules[rule].services = rules[rule].weightedServices
    }
  }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try checkParents(parents)
    for host in hostnames {
      try require(
        host.isDomainName,
        "the hostname \(host.goQuoted) is not a valid DNS name; use labels of 1 to 63 bytes, separated by dots")
      try require(
        !host.utf8.contains(UInt8(ascii: "*")),
        "the hostname \(host.goQuoted) contains a wildcard; list each name, or set the wildcard on the listener")
    }
    for (rule, content) in rules.enumerated() {
      for (index, match) in content.matches.enumerated() { try match.check("Rule[\(rule)], Match[\(index)]") }
      for (index, service) in content.services.enumerated() {
        let place = "Rule[\(rule)], Services[\(index)]"
        try checkBackend(service.limits, service.tls, place)
        try require(
          service.filters.jwt?.providers.isEmpty != false,
          "\(place): a JWT is verified before a service is chosen; move it to the Filters of the rule")
      }
      try content.filters.jwt?.check("Rule[\(rule)], Filters.JWT")
    }
    let secrets = rules.flatMap(\.services).compactMap(\.tls?.sds).filter { !$0.isEmptyValue }
    try require(
      secrets.allSatisfy { $0 == secrets.first },
      "the services differ in TLS.SDS, but a certificate is selected by host name before any rule applies; give them the "
        + "same, or use separate routes with their own Hostnames")
    try requireName()
  }
}

extension HTTPRouteRule {
  /// The services with the weights that apply. Clients send 0 for a weight that is not set, so it means no requests only
  /// beside another weight.
  package var weightedServices: [HTTPService] {
    let hasWeights = services.contains { $0.weight > 0 }
    return services.map { service in
      var service = service
      if service.weight < 0 || !hasWeights { service.weight = 1 }
      return service
    }
  }
}

/// The cluster of a certificate may come from the listener or the gateway, so only proxies can tell that it is missing.
private func checkBackend(
  _ limits: UpstreamLimits?, _ tls: GatewayServiceTLSConfig?, _ place: String
) throws(ConfigEntryError) {
  try limits?.check("\(place): Limits")
  guard let sds = tls?.sds else { return }
  try require(
    sds.clusterName.isEmpty || !sds.certResource.isEmpty,
    "\(place): TLS.SDS names a cluster but no certificate; add CertResource")
}

extension TCPRoute: EntryRules {
  mutating func normalize() { parents.normalizeParents() }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try checkParents(parents)
    try require(services.count <= 1, "a tcp-route leads to a single service; remove the others from Services")
    for service in services { try checkBackend(service.limits, service.tls, "Services[0]") }
    try requireName()
  }
}

extension [ResourceReference] {
  fileprivate mutating func normalizeParents() {
    for index in indices where self[index].kind.isEmpty { self[index].kind = ConfigEntryKind.apiGateway.rawValue }
  }
}

private func checkParents(_ parents: [ResourceReference]) throws(ConfigEntryError) {
  var seen: Set<[String]> = []
  for parent in parents {
    try require(
      parent.kind == ConfigEntryKind.apiGateway.rawValue,
      "a route cannot attach to an entry of kind \(parent.kind.goQuoted); use api-gateway")
    try require(
      seen.insert([parent.namespace, parent.name, parent.sectionName]).inserted,
      "Parents lists the same gateway and listener twice; remove one")
  }
}

extension HTTPMatch {
  fileprivate mutating func normalize() {
    method = method.uppercased()
    if path.match.isEmpty {
      path.match = "prefix"
      if path.value.isEmpty { path.value = "/" }
    }
  }

  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try require(
      method.isEmpty || httpMethods.contains(method),
      "\(place), Method: \(method.goQuoted) is not an HTTP method; use GET, POST or another standard one")
    switch path.match {
    case "exact", "prefix":
      try require(
        path.value.utf8.first == UInt8(ascii: "/"),
        "\(place), Path: the \(path.match) match \(path.value.goQuoted) can never apply; start it with '/'")
    case "regex": break
    default: throw ConfigEntryError("\(place), Path: unknown Match; use exact, prefix or regex")
    }
    for (index, header) in headers.enumerated() {
      try require(!header.name.isEmpty, "\(place), Headers[\(index)]: Name is required")
      try require(
        ["present", "exact", "prefix", "suffix", "regex"].contains(header.match),
        "\(place), Headers[\(index)]: unknown Match; use exact, prefix, suffix, regex or present")
    }
    for (index, parameter) in query.enumerated() {
      try require(!parameter.name.isEmpty, "\(place), Query[\(index)]: Name is required")
      try require(
        ["present", "exact", "regex"].contains(parameter.match),
        "\(place), Query[\(index)]: unknown Match; use exact, regex or present")
    }
  }
}
