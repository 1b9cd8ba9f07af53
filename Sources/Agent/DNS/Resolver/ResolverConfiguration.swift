import ProconsulDialing
import Basics
import Model

/// Preprocessed settings: names in wire format, TTLs in seconds. Immutable; a reload replaces it.
final class ResolverConfiguration: Sendable {
  let settings: DNSSettings
  /// The zone with its main domain.
  let primary: Zone
  /// The zone with both domains, the longer one first: it may be a subdomain of the other.
  let zones: [Zone]
  let nodeTTL: UInt32
  let serviceTTL: ServiceTTLPolicy
  let recursors: [RecursorAddress]
  let readOptions: CatalogReadOptions

  init(_ settings: DNSSettings) throws(DNSServerError) {
    self.settings = settings
    primary = try Zone(domain: settings.domain, settings)
    if let alternative = settings.alternativeDomain, !alternative.isEmpty {
      let other = try Zone(domain: alternative, settings)
      zones = other.domain.wire.count > primary.domain.wire.count ? [other, primary] : [primary, other]
    } else {
      zones = [primary]
    }
    readOptions = CatalogReadOptions(settings)
    nodeTTL = settings.nodeTTL.wholeSeconds
    serviceTTL = ServiceTTLPolicy(settings.serviceTTL)
    var recursors: [RecursorAddress] = []
    for text in settings.recursors {
      guard let address = RecursorAddress(text) else { throw .invalidRecursor(text) }
      if !recursors.contains(address) { recursors.append(address) }
    }
    self.recursors = recursors
  }

  /// Copies the settings for a caller that has its own token or namespace.
  init(_ other: ResolverConfiguration, token: String?, in scope: Scope) {
    settings = other.settings
    primary = other.primary
    zones = other.zones
    nodeTTL = other.nodeTTL
    serviceTTL = other.serviceTTL
    recursors = other.recursors
    var options = other.readOptions
    options.token = token
    options.scope = scope
    readOptions = options
  }

  var hasRecursors: Bool { !recursors.isEmpty }

  /// The zone of a name; nil for other names.
  func zone(of name: DNSName) -> Zone? {
    zones.first { name.isWithin($0.domain) }
  }
}

/// One domain of the zone, with the name suffixes for responses. A class, like its suffixes: a reference is cheaper to copy
/// than many names.
final class Zone: Sendable {
  let domain: DNSName
  let authority: DNSAuthority
  private let datacenter: String
  private let local: Suffixes

  /// `node.dc1.consul` and its like.
  final class Suffixes: Sendable {
    let node: DNSName
    let address: DNSName
    let service: DNSName

    /// - Parameter addresses: where the names of addresses are, if not in `place`.
    init?(_ place: DNSName, addresses: DNSName? = nil) {
      guard
        let node = place.prefixed(by: "node".utf8), let address = (addresses ?? place).prefixed(by: "addr".utf8),
        let service = place.prefixed(by: "service".utf8)
      else { return nil }
      self.node = node
      self.address = address
      self.service = service
    }
  }

  init(domain text: String, _ settings: DNSSettings) throws(DNSServerError) {
    guard let domain = try? DNSName(text) else { throw .invalidDomain(text) }
    let place = domain.prefixed(by: settings.datacenter.utf8) ?? domain
    guard
      let nameServer = domain.prefixed(by: "ns".utf8), let mailbox = domain.prefixed(by: "hostmaster".utf8),
      let local = Suffixes(place)
    else { throw .invalidDomain(text) }
    self.domain = domain
    self.local = local
    datacenter = settings.datacenter
    authority = DNSAuthority(
      nameServer: nameServer, mailbox: mailbox, serial: 0, refresh: settings.authority.refresh,
      retry: settings.authority.retry, expire: settings.authority.expire, minimumTTL: settings.authority.minimumTTL)
  }

  /// The suffixes of names in a datacenter or of a peer.
  func suffixes(datacenter: String, peer: String, partition: String = "") -> Suffixes {
    if !partition.isEmpty {
      let datacenter = datacenter.isEmpty ? self.datacenter : datacenter
      let (kind, name) = peer.isEmpty ? ("dc", datacenter) : ("peer", peer)
      let cluster = domain.prefixed(by: kind.utf8)?.prefixed(by: name.utf8)
      let place = cluster?.prefixed(by: "ap".utf8)?.prefixed(by: partition.utf8)
      return place.flatMap { Suffixes($0, addresses: domain) } ?? local
    }
    if peer.isEmpty {
      if datacenter.isEmpty || datacenter == self.datacenter { return local }
      return domain.prefixed(by: datacenter.utf8).flatMap { Suffixes($0) } ?? local
    }
    let place = domain.prefixed(by: "peer".utf8)?.prefixed(by: peer.utf8)
    return place.flatMap { Suffixes($0, addresses: domain) } ?? local
  }
}

/// The TTL of a service's records, by service name.
struct ServiceTTLPolicy: Sendable {
  private var exact: [String: UInt32] = [:]
  /// Text before the `*`, longest first.
  private var prefixes: [(prefix: String, ttl: UInt32)] = []

  init(_ settings: [String: Duration]) {
    for (name, duration) in settings {
      let name = name.lowercased()
      if name.hasSuffix("*") {
        prefixes.append((String(name.dropLast()), duration.wholeSeconds))
      } else {
        exact[name] = duration.wholeSeconds
      }
    }
    prefixes.sort { ($0.prefix.utf8.count, $1.prefix) > ($1.prefix.utf8.count, $0.prefix) }
  }

  /// - Parameter service: name in lower case.
  func seconds(for service: String) -> UInt32 {
    if exact.isEmpty && prefixes.isEmpty { return 0 }
    return exact[service] ?? prefixes.first { service.hasPrefix($0.prefix) }?.ttl ?? 0
  }
}

extension Duration {
  /// Whole seconds, within the range of a TTL field (RFC 2181, section 8).
  var wholeSeconds: UInt32 { UInt32(clamping: max(0, min(components.seconds, Int64(Int32.max)))) }
}

/// Host and port of an upstream server.
struct RecursorAddress: Hashable, Sendable, CustomStringConvertible {
  /// An IP address or a name.
  let host: String
  let port: UInt16

  init?(_ text: String) {
    guard let parts = HostAndPort(text), let port = UInt16(parts.port ?? "53"), port > 0 else { return nil }
    self.port = port
    if let address = DNSAddress(parts.host) {
      host = address.description
      return
    }
    // What ends in a number is a mistyped address.
    let endsInNumber = parts.host.split(separator: ".").last?.allSatisfy(\.isNumber) == true
    guard HostResolver.isWellFormed(parts.host), !endsInNumber else { return nil }
    host = parts.host
  }

  var description: String { HostAndPort.join(host, Int(port)) }
}

extension DNSSettings {
  /// Throws what a server with these settings would throw.
  package func validate() throws(DNSServerError) { _ = try ResolverConfiguration(self) }
}
