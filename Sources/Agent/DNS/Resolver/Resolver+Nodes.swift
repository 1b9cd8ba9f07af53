import Model

extension Resolver {
  /// The addresses that a response can use.
  enum AcceptedAddresses {
    case v4, v6, any

    init(_ type: DNSRecordType) {
      switch type {
      case .a: self = .v4
      case .aaaa: self = .v6
      default: self = .any
      }
    }

    var v4: Bool { self != .v6 }
    var v6: Bool { self != .v4 }
  }

  mutating func resolveNode(
    _ name: String, _ place: CatalogPlace, _ question: DNSQuestion, depth: Int
  ) -> DNSResponseCode {
    switch find(.node(name: name, place)) {
    case .node(let row):
      appendNode(row, question, depth: depth)
      return .noError
    case nil:
      return .serverFailure
    default:
      return .nameError
    }
  }

  private mutating func appendNode(_ node: Row<Node>, _ question: DNSQuestion, depth: Int) {
    let ttl = configuration.nodeTTL
    let type = question.type
    if type == .a || type == .aaaa || type == .any {
      let text = nodeAddress(node, accepting: AcceptedAddresses(type))
      if let address = DNSAddress(text) {
        if type.asks(for: address) {
          draft.append(AnswerRecord(owner: .question, ttl: ttl, data: .address(address)))
        }
      } else if !text.isEmpty, let alias = try? DNSName(text), !alias.isEqual(to: question.name) {
        // The node's metadata is left out, because no record may stand beside a CNAME record.
        return appendAlias(alias, question, ttl: ttl, chainTTL: nil, depth: depth)
      }
    }
    switch type {
    case .txt, .any:
      for entry in node.value.meta {
        draft.append(AnswerRecord(owner: .question, ttl: ttl, data: .text(Self.metaText(entry))))
      }
    case .a, .aaaa:
      guard configuration.settings.enableAdditionalNodeMetaTXT else { return }
      for entry in node.value.meta {
        draft.append(extra: AnswerRecord(owner: .question, ttl: ttl, data: .text(Self.metaText(entry))))
      }
    default:
      break
    }
  }

  /// Metadata as TXT records: `key=value` (RFC 1464), or only the value for keys that start with `rfc1035-`.
  static func metaText(_ entry: StringMap.Entry) -> String {
    if entry.key.hasPrefix("rfc1035-") { return entry.value }
    return quoted(entry.key) + "=" + entry.value
  }

  /// A key with special characters quoted (RFC 1464, section 2).
  private static func quoted(_ key: String) -> String {
    let needsQuoting = { (byte: UInt8) in byte == 0x60 || byte == 0x3D || byte == 0x20 || byte == 0x09 }
    guard key.utf8.contains(where: needsQuoting) else { return key }
    let scalars = Array(key.unicodeScalars)
    let isBlank = { (scalar: Unicode.Scalar) in scalar == " " || scalar == "\t" }
    let start = scalars.firstIndex { !isBlank($0) } ?? scalars.count
    let end = scalars.lastIndex { !isBlank($0) } ?? -1
    var text = ""
    for (index, scalar) in scalars.enumerated() {
      if scalar == "`" || scalar == "=" || (isBlank(scalar) && (index < start || index > end)) { text += "`" }
      text.unicodeScalars.append(scalar)
    }
    return text
  }

  // MARK: Addresses

  /// Whether to use WAN addresses for a datacenter.
  func usesWAN(_ datacenter: String) -> Bool {
    configuration.settings.translateWANAddresses && !datacenter.isEmpty
      && datacenter != configuration.settings.datacenter
  }

  /// The matching address of a node: a tagged address of the requested family, or else the node's own.
  func nodeAddress(_ node: Row<Node>, accepting accepted: AcceptedAddresses) -> String {
    guard !node.value.taggedAddresses.isEmpty else { return node.value.address }
    let network = usesWAN(node.value.datacenter) ? Network.wan : .lan
    let tagged = { (tag: String) -> String? in
      node.value.taggedAddresses[tag].flatMap { $0.isEmpty ? nil : $0 }
    }
    return network.choose(accepted, tagged) ?? node.value.address
  }

  /// The same for an instance; "" if it has no address of its own.
  func serviceAddress(
    _ service: Row<NodeService>, in datacenter: String, accepting accepted: AcceptedAddresses
  ) -> String {
    guard !service.value.taggedAddresses.isEmpty else { return service.value.address }
    let network = usesWAN(datacenter) ? Network.wan : .lan
    let tagged = { (tag: String) -> String? in
      service.value.taggedAddresses[tag].flatMap { $0.address.isEmpty ? nil : $0.address }
    }
    return network.choose(accepted, tagged) ?? service.value.address
  }

  /// The port of a WAN address stands for the default port only.
  func servicePort(_ service: Row<NodeService>, named name: String?, in datacenter: String) -> UInt16 {
    if let name, let named = service.value.ports.named(name), !named.isDefault { return UInt16(clamping: named.port) }
    if usesWAN(datacenter), let port = service.value.taggedAddresses["wan"]?.port, port > 0 {
      return UInt16(clamping: port)
    }
    return UInt16(clamping: service.value.defaultPort)
  }

  /// The keys of tagged addresses by network.
  private enum Network {
    case lan, wan

    func choose(_ accepted: AcceptedAddresses, _ tagged: (String) -> String?) -> String? {
      switch self {
      case .lan: (accepted.v6 ? tagged("lan_ipv6") : nil) ?? (accepted.v4 ? tagged("lan_ipv4") : nil)
      case .wan:
        (accepted.v6 ? tagged("wan_ipv6") : nil) ?? (accepted.v4 ? tagged("wan_ipv4") : nil) ?? tagged("wan")
      }
    }
  }
}

extension DNSRecordType {
  /// Whether an address is an answer for this type.
  func asks(for address: DNSAddress) -> Bool { self == .any || self == address.recordType }
}
