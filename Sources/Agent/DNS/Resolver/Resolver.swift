import Model
import ProconsulBaseSubjects
import ProconsulKernel

/// The result of a resolver run.
enum Resolution: Equatable {
  /// The draft has the response.
  case answer(DNSResponseCode)
  /// Not in the zone: forward the unmodified query to upstream servers.
  case forward
  /// In the zone, but these lookups are needed before the query can be resolved again.
  case needs([ResolverNeed])
  /// The catalog lookup failed.
  case failed(String)
}

/// Data that the resolver needs to continue.
enum ResolverNeed: Hashable {
  case catalog(CatalogLookup)
  /// The addresses of a name from upstream servers.
  case upstream(DNSQuestion)
}

/// The data available to the resolver besides the query itself.
protocol ResolverContext {
  /// The result of a lookup; nil if it is not available yet.
  func find(_ lookup: CatalogLookup) -> CatalogAnswer?
  /// The addresses and aliases of a name from upstream servers; nil if they were not queried yet, empty if they returned none
  /// or did not respond.
  func upstream(_ question: DNSQuestion) -> [DNSRecord]?
}

/// Resolves a query into a draft of its response. Pure: time, randomness and data are passed in. If data is missing, the query
/// is resolved again from the start once it is available.
struct Resolver<Context: ResolverContext, Random: RandomNumberGenerator> {
  let configuration: ResolverConfiguration
  let context: Context
  /// The client's subnet or address.
  let client: DNSAddress?
  /// Seconds since 1970, the SOA serial number.
  let now: UInt32
  /// Further answers would be truncated anyway.
  let answerLimit: Int
  var random: Random
  var draft: AnswerDraft
  /// The response order of instances; the memory is reused between queries.
  var order: [Int]
  var needs: [ResolverNeed] = []
  var failure: String?
  /// Whether the response depends on the client.
  var dependsOnClient = false

  /// Maximum length of a chain of aliases.
  static var aliasDepth: Int { 3 }

  mutating func resolve(_ question: DNSQuestion) -> Resolution {
    draft.removeAll()
    let resolution = resolve(question, depth: 0)
    if let failure { return .failed(failure) }
    return needs.isEmpty ? resolution : .needs(needs)
  }

  private mutating func resolve(_ question: DNSQuestion, depth: Int) -> Resolution {
    guard question.class == .internet || question.class == .any else { return .answer(.refused) }
    if let zone = configuration.zone(of: question.name) {
      return .answer(resolve(question, in: zone, depth: depth))
    }
    if let reverse = ReverseName(question.name) {
      return resolveReverse(reverse, question.type)
    }
    return configuration.hasRecursors ? .forward : .answer(.refused)
  }

  /// Resolves a name in the zone into the draft. A response without data has the SOA record, for negative caching (RFC 2308,
  /// section 2).
  mutating func resolve(_ question: DNSQuestion, in zone: Zone, depth: Int) -> DNSResponseCode {
    let code = findRecords(question, in: zone, depth: depth)
    if draft.answers.isEmpty, code == .noError || code == .nameError {
      draft.append(authority: authorityRecord(zone))
    }
    return code
  }

  private mutating func findRecords(_ question: DNSQuestion, in zone: Zone, depth: Int) -> DNSResponseCode {
    if question.type == .axfr || question.type == .ixfr { return .notImplemented }
    // Consul returns the SOA for every name. NS records exist only for the domain itself: BIND queries them label by label and
    // accepts no others.
    if question.type == .soa || question.name.isEqual(to: zone.domain) {
      resolveZone(zone, question)
      return .noError
    }
    guard
      let name = ZoneName(
        question.name, within: zone.domain, namespaces: configuration.settings.namespaceLabels,
        usual: configuration.readOptions.scope)
    else { return .nameError }
    let code: DNSResponseCode =
      switch name {
      case .node(let name, let place): resolveNode(name, place, question, depth: depth)
      case .service(let lookup): resolveService(lookup, question, zone, depth: depth)
      case .servicePort(let lookup, let port): resolveService(lookup, port: port, question, zone, depth: depth)
      case .preparedQuery(let name, let datacenter):
        resolvePreparedQuery(name, datacenter: datacenter, question, zone, depth: depth)
      case .virtual(let service, let place, let port): resolveVirtual(service, port: port, place, question)
      case .address(let address): resolveAddress(address, question)
      case .parent(let place): exists(place) ? .noError : .nameError
      }
    return code == .nameError && hasNamesBelow(name) ? .noError : code
  }

  // MARK: Names without records

  /// Whether a name without records has names below it. NXDOMAIN would deny those, too (RFC 8020), and stop resolvers that use
  /// QNAME minimisation (RFC 9156).
  private mutating func hasNamesBelow(_ name: ZoneName) -> Bool {
    switch name {
    case .service(let lookup) where lookup.kind == .typical:
      guard let tag = lookup.tag else {
        // `_tcp` of `_web._tcp`; any other protocol is a tag, which any service may have.
        return lookup.name.hasPrefix("_") && exists(lookup.place)
      }
      // `2.web` of `v1.2.web`, where the tag is `v1.2`.
      let service = ServiceLookup(name: lookup.name, place: lookup.place)
      guard case .instances(let instances) = find(.service(service)) else { return false }
      pick(instances, onlyPassing: configuration.settings.onlyPassing)
      let end = "." + tag
      return order.contains { index in
        instances[index].service.value.tags.contains {
          $0.utf8.count > end.utf8.count && $0.lowercased().hasSuffix(end)
        }
      }
    case .servicePort(let lookup, _): return hasNamesBelow(.service(lookup))
    case .preparedQuery("_tcp", let datacenter): return exists(CatalogPlace(datacenter: datacenter))
    default: return false
    }
  }

  private mutating func exists(_ place: CatalogPlace) -> Bool {
    if place == .local || !place.group.isEmpty
      || place == CatalogPlace(datacenter: configuration.settings.datacenter.lowercased())
    {
      return true
    }
    if case .exists = find(.place(place)) { return true }
    return false
  }

  // MARK: The zone itself

  private func authorityRecord(_ zone: Zone) -> AnswerRecord {
    var authority = zone.authority
    authority.serial = now
    return AnswerRecord(owner: .name(zone.domain), ttl: authority.minimumTTL, data: .authority(authority))
  }

  private mutating func resolveZone(_ zone: Zone, _ question: DNSQuestion) {
    let owner = question.name.isEqual(to: zone.domain) ? AnswerName.question : .name(zone.domain)
    switch question.type {
    case .soa, .any:
      var record = authorityRecord(zone)
      record.owner = owner
      draft.append(record)
      appendNameServers(of: zone, as: owner) { draft, record in draft.append(authority: record) }
    case .ns:
      appendNameServers(of: zone, as: owner) { draft, record in draft.append(record) }
    default:
      break
    }
  }

  /// The name servers: at most three servers of the datacenter whose node names are valid host names.
  private mutating func appendNameServers(
    of zone: Zone, as owner: AnswerName, _ append: (inout AnswerDraft, AnswerRecord) -> Void
  ) {
    guard case .instances(let instances) = find(.service(ServiceLookup(name: "consul"))) else { return }
    pick(instances, onlyPassing: false)
    let ttl = configuration.nodeTTL
    var count = 0
    for position in order.indices {
      guard count < 3 else { break }
      shuffle(position)
      let node = instances[order[position]].node
      guard Self.isHostName(node.value.node) else { continue }
      let suffix = zone.suffixes(datacenter: node.value.datacenter, peer: "").node
      let name = AnswerName.labels(node.value.node, suffix)
      append(&draft, AnswerRecord(owner: owner, ttl: ttl, data: .name(.ns, name)))
      count += 1
      guard let address = DNSAddress(nodeAddress(node, accepting: .any)) else { continue }
      draft.append(extra: AnswerRecord(owner: name, ttl: ttl, data: .address(address)))
    }
  }

  private static func isHostName(_ text: String) -> Bool {
    text.utf8.count <= DNSName.labelMax && text.isName(allowing: "-")
  }

  // MARK: Reverse lookups

  private mutating func resolveAddress(_ address: DNSAddress, _ question: DNSQuestion) -> DNSResponseCode {
    let record = AnswerRecord(owner: .question, ttl: configuration.nodeTTL, data: .address(address))
    if question.type.asks(for: address) {
      draft.append(record)
    } else {
      draft.append(extra: record)
    }
    return .noError
  }

  private mutating func resolveReverse(_ name: ReverseName, _ type: DNSRecordType) -> Resolution {
    var code = name == .part ? DNSResponseCode.noError : .nameError
    if case .address(let address) = name {
      for target in pointers(to: address) {
        code = .noError
        guard type == .ptr || type == .any else { break }
        draft.append(AnswerRecord(owner: .question, ttl: 0, data: .name(.ptr, target)))
      }
    }
    if draft.answers.isEmpty {
      if configuration.hasRecursors { return .forward }
      draft.append(authority: authorityRecord(configuration.primary))
    }
    return .answer(code)
  }

  /// The name of the node with an address, or else of the services with it.
  private mutating func pointers(to address: DNSAddress) -> [AnswerName] {
    let zone = configuration.primary
    let name = { (labels: String, suffix: DNSName) -> AnswerName? in
      DNSName.canHold(labels: labels, before: suffix) ? .labels(labels, suffix) : nil
    }
    switch find(.reverse(address)) {
    case .node(let row):
      let suffixes = zone.suffixes(datacenter: row.value.datacenter, peer: row.value.peerName)
      return [name(row.value.node, suffixes.node)].compactMap(\.self)
    case .reverseServices(let rows):
      return rows.compactMap { row in
        name(row.value.service, zone.suffixes(datacenter: "", peer: row.value.peerName).service)
      }
    default:
      return []
    }
  }

  // MARK: Lookups

  /// Looks up data in the context. Returns nil and records the lookup if the data is missing; also nil for failures.
  mutating func find(_ lookup: CatalogLookup) -> CatalogAnswer? {
    guard let answer = context.find(lookup) else {
      note(.catalog(lookup))
      return nil
    }
    if case .lastGood(let kept) = answer {
      draft.isStale = true
      return kept
    }
    if case .failed(let error) = answer {
      failure = failure ?? error.description
      return nil
    }
    return answer
  }

  mutating func note(_ need: ResolverNeed) {
    if !needs.contains(need) { needs.append(need) }
  }
}
