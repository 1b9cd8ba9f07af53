import Model

extension HTTPRoute: EntryRules {
  mutating func normalize() {
    parents.normalizeParents()
    for rule in rules.indices {
      for match in rules[rule].matches.indices { rules[rule].matches[match].normalize() }
      for service in rules[rule].services.indices where rules[rule].services[service].weight <= 0 {
        rules[rule].services[service].weight = 1
      }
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
    }
    try requireName()
  }
}

extension TCPRoute: EntryRules {
  mutating func normalize() { parents.normalizeParents() }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try checkParents(parents)
    try require(services.count <= 1, "a tcp-route leads to a single service; remove the others from Services")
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
      seen.insert([parent.name, parent.sectionName]).inserted,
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
