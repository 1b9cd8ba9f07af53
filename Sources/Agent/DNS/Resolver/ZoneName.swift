import Model

/// A parsed name in the zone: `[tag.]<service>.service[.<datacenter>]` and the other forms.
enum ZoneName: Equatable {
  case node(String, CatalogPlace)
  case service(ServiceLookup)
  /// `<service>.service.<port>.port`: the instances that have a named port.
  case servicePort(ServiceLookup, port: String)
  /// `[<port>.]<service>.virtual`
  case virtual(String, CatalogPlace, port: String? = nil)
  case preparedQuery(String, datacenter: String)
  /// `<hexadecimal>.addr`
  case address(DNSAddress)
  /// Has no records, but names below it: the domain, a datacenter, or a keyword such as `service` in one.
  case parent(CatalogPlace)

  /// Parses the labels before the domain.
  /// - Returns: nil if the name is not valid in the zone.
  init?(_ name: DNSName, within domain: DNSName, namespaces: NamespaceLabels = .refused, usual: Scope = .default) {
    var labels = Self.labels(of: name, before: domain)
    guard let scope = namespaces.takeScope(from: &labels, usual: usual) else { return nil }
    self.init(labels)
    if !scope.isDefault { select(scope) }
  }

  /// Nodes are the same in all namespaces of a partition; addresses and prepared queries are the same everywhere.
  private mutating func select(_ scope: Scope) {
    switch self {
    case .service(var lookup):
      lookup.place.scope = scope
      self = .service(lookup)
    case .servicePort(var lookup, let port):
      lookup.place.scope = scope
      self = .servicePort(lookup, port: port)
    case .virtual(let service, var place, let port):
      place.scope = scope
      self = .virtual(service, place, port: port)
    case .node(let name, var place):
      place.scope = scope.defaultNamespace
      self = .node(name, place)
    case .preparedQuery, .address, .parent: break
    }
  }

  private init?(_ labels: [String]) {
    // The address form ignores the rest: the label contains the whole address.
    if labels.count > 1, labels[1] == "addr" {
      guard let address = DNSAddress(hexadecimalLabel: labels[0].utf8) else { return nil }
      self = .address(address)
      return
    }
    if let name = Self.withPort(labels) {
      self = name
      return
    }
    for index in labels.indices.reversed() {
      switch labels[index] {
      case "node", "service", "connect", "virtual", "ingress", "query":
        self.init(labels[..<index], keyword: labels[index], suffix: labels[(index + 1)...])
        return
      default:
        // RFC 2782 names need no "service": `_web._tcp.consul`.
        if labels[index].utf8.first == UInt8(ascii: "_") {
          self.init(labels[...index], keyword: "service", suffix: labels[(index + 1)...])
          return
        }
      }
    }
    // After the other keywords, because a datacenter or peer may have this name.
    if let index = labels.lastIndex(of: "api-gateway") {
      self.init(labels[..<index], keyword: labels[index], suffix: labels[(index + 1)...])
      return
    }
    if labels.count == 1, ["dc", "peer", "sg", "port"].contains(labels[0]) {
      self = .parent(.local)
      return
    }
    let suffix = labels.first == "addr" ? labels.dropFirst() : labels[...]
    // `port` and `<port>.port` have names below them, too.
    let afterPort = labels.prefix(2).lastIndex(of: "port").map { labels[($0 + 1)...] }
    guard
      let place = CatalogPlace(labels: suffix, alonePeer: false)
        ?? afterPort.flatMap({ CatalogPlace(labels: $0, alonePeer: false) })
    else { return nil }
    self = .parent(place)
  }

  /// Parses a name with `service.<port>.port`. The port may be named like a keyword.
  private static func withPort(_ labels: [String]) -> ZoneName? {
    guard let index = labels.indices.last(where: { $0 >= 2 && labels[$0] == "port" && labels[$0 - 2] == "service" })
    else { return nil }
    let suffix = labels[(index + 1)...]
    // In these, `port` is the name of a service, a node or a datacenter.
    if let next = suffix.first,
      ["node", "service", "connect", "virtual", "ingress", "query", "dc", "peer"].contains(next)
    {
      return nil
    }
    let name = ZoneName(labels[..<(index - 2)], keyword: "service", suffix: suffix)
    guard case .service(let lookup) = name else { return name }
    return .servicePort(lookup, port: labels[index - 1])
  }

  private init?(_ parts: ArraySlice<String>, keyword: String, suffix: ArraySlice<String>) {
    guard let place = CatalogPlace(labels: suffix, alonePeer: keyword == "virtual") else { return nil }
    guard place.group.isEmpty || keyword == "service" || keyword == "connect" else { return nil }
    guard let last = parts.last else {
      self = .parent(place)
      return
    }
    switch keyword {
    case "node":
      self = .node(parts.joinedByDots, place)
    case "service":
      if let (service, tag) = Self.underscored(parts) {
        self = .service(ServiceLookup(name: service, tag: tag == "tcp" ? nil : tag, place: place))
      } else {
        let tag = parts.dropLast()
        self = .service(ServiceLookup(name: last, tag: tag.isEmpty ? nil : tag.joinedByDots, place: place))
      }
    case "connect":
      self = .service(ServiceLookup(name: last, kind: .mesh, place: place))
    case "ingress":
      self = .service(ServiceLookup(name: last, kind: .ingress, place: place))
    case "api-gateway":
      self = .service(ServiceLookup(name: last, kind: .apiGateway, place: place))
    case "virtual":
      self = .virtual(last, place, port: parts.dropLast().last)
    default:
      guard place.peer.isEmpty else { return nil }
      if let (name, proto) = Self.underscored(parts), proto == "tcp" {
        self = .preparedQuery(name, datacenter: place.datacenter)
      } else {
        self = .preparedQuery(parts.joinedByDots, datacenter: place.datacenter)
      }
    }
  }

  /// The two parts of `_service._protocol` (RFC 2782) without their underscores.
  private static func underscored(_ parts: ArraySlice<String>) -> (String, String)? {
    guard parts.count == 2, let first = parts.first, let second = parts.last else { return nil }
    guard first.utf8.count > 1, second.utf8.count > 1, first.hasPrefix("_"), second.hasPrefix("_") else { return nil }
    return (String(first.dropFirst()), String(second.dropFirst()))
  }

  /// The labels of `name` before `domain`, in lower case.
  private static func labels(of name: DNSName, before domain: DNSName) -> [String] {
    let end = name.wire.count - domain.wire.count
    var labels: [String] = []
    labels.reserveCapacity(6)
    name.wire.withUnsafeBufferPointer { wire in
      var offset = 0
      while offset < end {
        let length = Int(wire[offset])
        let bytes = UnsafeBufferPointer(rebasing: wire[offset + 1..<offset + 1 + length])
        if bytes.contains(where: { $0 &- UInt8(ascii: "A") < 26 }) {
          labels.append(String(decoding: bytes, as: UTF8.self).lowercased())
        } else {
          labels.append(String(decoding: bytes, as: UTF8.self))
        }
        offset += 1 + length
      }
    }
    return labels
  }
}

extension CatalogPlace {
  /// Parses the labels after the keyword: none, `<datacenter>`, `<datacenter>.dc`, `<peer>.peer` or `<group>.sg`.
  fileprivate init?(labels: ArraySlice<String>, alonePeer: Bool) {
    guard let first = labels.first, let last = labels.last else {
      self = .local
      return
    }
    switch (labels.count, last) {
    case (1, _): self = alonePeer ? CatalogPlace(peer: first) : CatalogPlace(datacenter: first)
    case (2, "dc"): self = CatalogPlace(datacenter: first)
    case (2, "peer"): self = CatalogPlace(peer: first)
    case (2, "sg"):
      self = .local
      group = first
    default: return nil
    }
  }
}

extension ArraySlice<String> {
  fileprivate var joinedByDots: String {
    count == 1 ? self[startIndex] : joined(separator: ".")
  }
}
