import Model

extension ServiceIntentions: EntryRules {
  mutating func normalize() {
    for index in sources.indices { sources[index].normalize(destination: service) }
    if sources.indices.dropFirst().allSatisfy({ sources[$0 - 1].precedence >= sources[$0].precedence }) { return }
    // Sources of the same precedence keep the user's order.
    sources = sources.enumerated()
      .sorted { ($1.element.precedence, $0.offset) < ($0.element.precedence, $1.offset) }
      .map(\.element)
  }

  func validate() throws(ConfigEntryError) {
    try requireName()
    try require(!name.isPartialWildcard, partialWildcard)
    try checkMeta()
    try require(!sources.isEmpty, "Sources is empty; add a source, or delete the entry")
    try jwt?.check("JWT")
    var seen = Set<SourceName>(minimumCapacity: sources.count)
    let hasWildcardDestination = name == "*"
    for (index, source) in sources.enumerated() {
      try source.check(SourcePlace(index: index), hasWildcardDestination: hasWildcardDestination)
      if seen.insert(SourceName(source)).inserted {
        continue
      }
      let who = source.peer.isEmpty ? "" : "peer(\(source.peer.goQuoted)) "
      throw ConfigEntryError(
        "\(SourcePlace(index: index)) repeats the source \(who)\(source.name.goQuoted); merge the two")
    }
  }
}

private struct SourceName: Hashable {
  let peer, group, partition, namespace, name: String

  init(_ source: SourceIntention) {
    peer = source.peer
    group = source.samenessGroup
    partition = source.partition
    namespace = source.namespace
    name = source.name
  }
}

/// Becomes text only in an error, since every change of an intention validates all sources of its entry.
private struct SourcePlace: CustomStringConvertible {
  let index: Int

  var description: String { "Sources[\(index)]" }
}

private let auditedDenial =
  "AuditDeny reports only calls that are still allowed; set Action to allow until you want to enforce the denial"
private let partialWildcard = "Name: '*' cannot be part of a name; use it alone, or name one service"

extension String {
  fileprivate var isPartialWildcard: Bool { self != "*" && utf8.contains(UInt8(ascii: "*")) }
}

extension SourceIntention {
  fileprivate mutating func normalize(destination: ServiceName) {
    precedence = Self.precedence(source: target(from: destination.scope), destination: destination)
    if type.isEmpty { type = "consul" }
    for index in permissions.indices {
      guard let methods = permissions[index].http?.methods else { continue }
      permissions[index].http?.methods = methods.map { $0.uppercased() }
    }
  }

  fileprivate func check(_ place: SourcePlace, hasWildcardDestination: Bool) throws(ConfigEntryError) {
    try require(!name.isEmpty, "\(place).Name is required")
    try require(!name.isPartialWildcard, "\(place).\(partialWildcard)")
    try require(
      [partition, peer, samenessGroup].count { !$0.isEmpty } < 2,
      "\(place) can have only one of Partition, Peer and SamenessGroup; list each as a separate source")
    try require(
      !peer.utf8.contains(UInt8(ascii: "*")), "\(place).Peer: wildcards are not supported; add a source for each peer")
    try require(description.utf8.count <= 512, "\(place).Description is too long; shorten it to 512 bytes")
    try require(type == "consul", "\(place).Type is unknown; use consul, or omit it")
    try require(!auditsDenial || knownAction != .deny, "\(place).\(auditedDenial)")
    if permissions.isEmpty {
      try require(knownAction != nil, "\(place).Action is missing or unknown; use allow or deny")
      return
    }
    try require(action.isEmpty, "\(place).Action conflicts with Permissions, which have their own actions; keep one")
    try require(
      !hasWildcardDestination,
      "\(place).Permissions need a single destination; name a service in place of \"*\", or use Action")
    for (index, permission) in permissions.enumerated() { try permission.check("\(place).Permissions[\(index)]") }
  }
}

extension IntentionPermission {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try require(knownAction != nil, "\(place).Action is missing or unknown; use allow or deny")
    try require(!auditsDenial || knownAction != .deny, "\(place).\(auditedDenial)")
    guard let http else {
      throw ConfigEntryError("\(place).HTTP is missing; describe the requests that the permission applies to")
    }
    try http.check("\(place).HTTP")
    try jwt?.check("\(place).JWT")
  }
}

extension IntentionHTTPPermission {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try checkPath(exact: pathExact, prefix: pathPrefix, regex: pathRegex, place, separator: ".")
    for (index, header) in header.enumerated() { try header.check("\(place).Header[\(index)]") }
    try checkMethods(methods, "\(place).Methods")
    try require(!isEmptyValue, "\(place) has no conditions; add a path, a header or methods")
  }
}

extension IntentionHTTPHeaderPermission {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try require(!name.isEmpty, "\(place): Name is required")
    let ways = [exact, prefix, suffix, contains, regex].count { !$0.isEmpty }
    try require(
      ways + (present ? 1 : 0) == 1,
      "\(place) needs a single condition; choose among Exact, Prefix, Suffix, Contains, Regex and Present")
    try require(
      !ignoreCase || (!present && regex.isEmpty),
      "\(place): IgnoreCase has no effect with Present or Regex; remove it")
  }
}

extension IntentionJWTRequirement {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    for (index, provider) in providers.enumerated() {
      try require(!provider.name.isEmpty, "\(place).Providers[\(index)].Name is required")
    }
  }
}
