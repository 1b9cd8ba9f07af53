import Model
import ProconsulBaseSubjects

extension Resolver {
  /// The context in which instances are answered.
  struct ServiceAnswer {
    var question: DNSQuestion
    var zone: Zone
    var ttl: UInt32
    var place: CatalogPlace
    var onlyPassing: Bool
    /// Whether the instances are already in response order.
    var isOrdered = false
    /// The name of the port in SRV records; nil for the default one.
    var port: String?
    var depth: Int
  }

  /// - Parameter port: selects the instances that have a port of this name.
  mutating func resolveService(
    _ lookup: ServiceLookup, port: String? = nil, _ question: DNSQuestion, _ zone: Zone, depth: Int
  ) -> DNSResponseCode {
    switch find(.service(lookup)) {
    case .instances(let instances):
      let answer = ServiceAnswer(
        question: question, zone: zone, ttl: configuration.serviceTTL.seconds(for: lookup.name), place: lookup.place,
        onlyPassing: configuration.settings.onlyPassing, port: port, depth: depth)
      guard let port else { return append(instances, answer) }
      return append(instances.filter { $0.service.value.port(named: port) != nil }, answer)
    case nil:
      return .serverFailure
    default:
      return .nameError
    }
  }

  mutating func resolvePreparedQuery(
    _ name: String, datacenter: String, _ question: DNSQuestion, _ zone: Zone, depth: Int
  ) -> DNSResponseCode {
    dependsOnClient = true
    switch find(.preparedQuery(name: name, datacenter: datacenter, client: client)) {
    case .preparedQuery(let found):
      let ttl = found.ttl?.wholeSeconds ?? configuration.serviceTTL.seconds(for: found.service.lowercased())
      let answer = ServiceAnswer(
        question: question, zone: zone, ttl: ttl, place: found.place, onlyPassing: false, isOrdered: true, depth: depth)
      return append(found.instances, answer)
    case nil:
      return .serverFailure
    default:
      return .nameError
    }
  }

  private mutating func append(_ instances: [ServiceInstance], _ answer: ServiceAnswer) -> DNSResponseCode {
    let isService = answer.question.type == .srv
    let aRecordLimit = configuration.settings.aRecordLimit
    let limit = isService || aRecordLimit <= 0 ? answerLimit : min(answerLimit, aRecordLimit)
    pick(instances, onlyPassing: answer.onlyPassing)
    guard !order.isEmpty else { return .nameError }
    let settings = configuration.settings
    let isRanked = !answer.isOrdered && (settings.ordersByWeight || settings.prefersLocalZone)
    if isRanked { rank(instances, near: settings.prefersLocalZone ? askersLocality() : nil) }
    var alias: DNSName?
    // Instances may share an address, so more instances than records may be needed.
    for position in order.indices {
      if !answer.isOrdered, !isRanked { shuffle(position) }
      let instance = instances[order[position]]
      if isService {
        appendService(instance, answer)
      } else {
        appendAddress(instance, answer, alias: &alias)
      }
      if draft.answers.count >= limit { break }
    }
    // A name has one CNAME record or other records, but never both (RFC 2181, section 10.1). As in Consul, IP addresses
    // take precedence.
    if let alias, draft.answers.isEmpty {
      appendAlias(alias, answer.question, ttl: answer.ttl, chainTTL: answer.ttl, depth: answer.depth)
    }
    return .noError
  }

  // MARK: Selecting and ordering instances

  /// Writes the indices of the instances that discovery names to `order`.
  mutating func pick(_ instances: [ServiceInstance], onlyPassing: Bool) {
    order.removeAll(keepingCapacity: true)
    if instances.arePassing { return order.append(contentsOf: instances.indices) }
    order += instances.discoverable(onlyPassing: onlyPassing).positions
  }

  /// Picks a random instance for a position of `order`: one step of a Fisher-Yates shuffle, so that unused instances cost
  /// nothing.
  mutating func shuffle(_ position: Int) {
    let other = Int.random(in: position..<order.count, using: &random)
    if other != position { order.swapAt(position, other) }
  }

  /// The weight of an instance for its worst check status; 1 for unknown statuses.
  static func weight(of instance: ServiceInstance) -> UInt16 {
    let weights = instance.service.value.weights ?? Weights()
    // A registration without weights may have zeros.
    guard weights.passing != 0 || weights.warning != 0 else { return 1 }
    var weight = weights.passing
    for check in instance.checks {
      switch check.value.status {
      case CheckStatus.passing.rawValue: continue
      case CheckStatus.warning.rawValue: weight = weights.warning
      default: return 1
      }
    }
    return UInt16(clamping: weight)
  }

  // MARK: Records of an instance

  /// The address of an instance.
  private enum Endpoint {
    /// At the address of its node.
    case node(DNSAddress)
    case address(DNSAddress)
    case name(DNSName)
  }

  private func endpoint(of instance: ServiceInstance, _ question: DNSQuestion) -> Endpoint? {
    let accepted = AcceptedAddresses(question.type)
    let service = serviceAddress(instance.service, in: instance.node.value.datacenter, accepting: accepted)
    if !service.isEmpty {
      if let address = DNSAddress(service) { return .address(address) }
      guard let alias = try? DNSName(service) else { return nil }
      // A service with its own DNS name as address is reached at its node.
      if alias.isEqual(to: question.name), let address = DNSAddress(nodeAddress(instance.node, accepting: accepted)) {
        return .node(address)
      }
      return .name(alias)
    }
    let text = nodeAddress(instance.node, accepting: accepted)
    if let address = DNSAddress(text) {
      // The node's name resolves to its own address, not to that of another network.
      return text == instance.node.value.address ? .node(address) : .address(address)
    }
    return text.isEmpty ? nil : (try? DNSName(text)).map(Endpoint.name)
  }

  /// - Parameter alias: receives the first host name that an instance has as its address.
  private mutating func appendAddress(_ instance: ServiceInstance, _ answer: ServiceAnswer, alias: inout DNSName?) {
    let type = answer.question.type
    switch endpoint(of: instance, answer.question) {
    case .node(let address), .address(let address):
      guard type.asks(for: address) else { return }
      draft.append(AnswerRecord(owner: .question, ttl: answer.ttl, data: .address(address)))
    case .name(let name) where alias == nil && !name.isEqual(to: answer.question.name):
      alias = name
    default:
      break
    }
  }

  /// The partition label for the node's DNS name; "" if the name needs no such label.
  private func partitionLabel(of node: Node) -> String {
    if node.partition.isEmpty { return configuration.settings.scope.isDefault ? "" : Scope.defaultName }
    return configuration.settings.namespaceLabels == .refused ? "" : node.partition
  }

  private mutating func appendService(_ instance: ServiceInstance, _ answer: ServiceAnswer) {
    guard let endpoint = endpoint(of: instance, answer.question) else { return }
    let datacenter = instance.node.value.datacenter
    let name = instance.node.value.node
    let suffixes = answer.zone.suffixes(
      datacenter: datacenter, peer: answer.place.group.isEmpty ? answer.place.peer : instance.node.value.peerName,
      partition: partitionLabel(of: instance.node.value))
    let nodeName = AnswerName.labels(name, suffixes.node)
    let hasName = DNSName.canHold(labels: name, before: suffixes.node)
    let target: AnswerName
    switch endpoint {
    case .node(let address): target = hasName ? nodeName : .hexadecimal(address, suffixes.address)
    case .address(let address): target = .hexadecimal(address, suffixes.address)
    case .name(let name): target = .name(name)
    }
    let data = AnswerData.service(
      weight: Self.weight(of: instance), port: servicePort(instance.service, named: answer.port, in: datacenter),
      target: target)
    guard draft.append(AnswerRecord(owner: .question, ttl: answer.ttl, data: data)) else { return }
    switch endpoint {
    case .node(let address), .address(let address):
      draft.append(extra: AnswerRecord(owner: target, ttl: answer.ttl, data: .address(address)))
    case .name(let name):
      draft.append(extraChain: follow(name, .srv, depth: answer.depth), ttl: answer.ttl)
    }
    guard hasName, configuration.settings.enableAdditionalNodeMetaTXT else { return }
    for entry in instance.node.value.meta {
      draft.append(extra: AnswerRecord(owner: nodeName, ttl: answer.ttl, data: .text(Self.metaText(entry))))
    }
  }
}
