import ProconsulSystem

extension Resolver {
  /// Maximum number of records per alias.
  static var aliasRecordMax: Int { 5 }
  /// Maximum number of aliases per response that are resolved by upstream servers.
  static var upstreamMax: Int { 16 }

  /// Answers a question with a CNAME record and the records that it leads to.
  /// - Parameter chainTTL: replaces the TTLs of the records after the first; nil keeps them.
  mutating func appendAlias(_ alias: DNSName, _ question: DNSQuestion, ttl: UInt32, chainTTL: UInt32?, depth: Int) {
    checkInvariant(draft.answers.isEmpty, "a name with a CNAME record has no other records")
    draft.append(AnswerRecord(owner: .question, ttl: ttl, data: .name(.cname, .name(alias))))
    for var record in follow(alias, question.type, depth: depth) {
      // Aliases that form a circle would give the name a second record.
      if case .name(let owner) = record.owner, owner.isEqual(to: question.name) { return }
      record.ttl = chainTTL ?? record.ttl
      draft.append(record)
    }
  }

  /// Resolves the host name that a node or instance has as address to addresses and the aliases leading to them. Names in the
  /// zone are resolved locally, others by the recursors, if there are any.
  /// - Parameter type: the type in the question. ANY and SRV get IPv4 addresses, as in Consul; types without an address get
  ///   none.
  mutating func follow(_ name: DNSName, _ type: DNSRecordType, depth: Int) -> [AnswerRecord] {
    guard depth + 1 < Self.aliasDepth, [.a, .aaaa, .any, .srv].contains(type) else { return [] }
    let question = DNSQuestion(name: name, type: type == .aaaa ? .aaaa : .a)
    if let zone = configuration.zone(of: name) {
      return followWithin(zone, question, depth: depth + 1)
    }
    guard configuration.hasRecursors else { return [] }
    guard let records = context.upstream(question) else {
      if needs.count < Self.upstreamMax { note(.upstream(question)) }
      return []
    }
    var found: [AnswerRecord] = []
    for record in records where found.count < Self.aliasRecordMax {
      if let record = AnswerRecord(alias: record) { found.append(record) }
    }
    return found
  }

  private mutating func followWithin(_ zone: Zone, _ question: DNSQuestion, depth: Int) -> [AnswerRecord] {
    var nested = Resolver(
      configuration: configuration, context: context, client: client, now: now, answerLimit: Self.aliasRecordMax,
      random: random, draft: AnswerDraft(), order: [])
    let code = nested.resolve(question, in: zone, depth: depth)
    random = nested.random
    for need in nested.needs { note(need) }
    failure = failure ?? nested.failure
    guard code == .noError else { return [] }
    return nested.draft.answers.prefix(Self.aliasRecordMax).compactMap { record in
      switch record.data {
      case .address, .name(.cname, _):
        var record = record
        if record.owner == .question { record.owner = .name(question.name) }
        return record
      default:
        return nil
      }
    }
  }
}

extension AnswerRecord {
  /// An address or alias from an upstream response; nil for other records.
  fileprivate init?(alias record: DNSRecord) {
    switch record.data {
    case .address(let address): data = .address(address)
    case .name(let name) where record.type == .cname: data = .name(.cname, .name(name))
    default: return nil
    }
    owner = .name(record.name)
    ttl = record.ttl
  }
}
