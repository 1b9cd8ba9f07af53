import Basics
import Model

/// `provider=srv`: the targets of the SRV records of `_service._proto.domain` (RFC 2782).
struct SRVProvider: Provider {
  private let name: String
  /// Replaces the name servers and search domains of the machine.
  private let nameServer: String?

  init(_ settings: inout QuerySettings) throws(DiscoveryError) {
    name =
      "_\(try settings.required("service"))._\(settings.optional("proto") ?? "tcp").\(try settings.required("domain"))"
    let labels = name.dropLast(name.hasSuffix(".") ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
    guard name.utf8.count <= 253, labels.allSatisfy({ $0.isName(allowing: "_-") && $0.count <= 63 }) else {
      throw DiscoveryError("service, proto and domain do not make a DNS name: correct them")
    }
    nameServer = settings.optional("nameserver")
    if let nameServer {
      guard let parts = HostAndPort(nameServer), IPAddress(parts.host) != nil,
        (1...65535).contains(parts.portNumber(or: 53) ?? 0)
      else { throw DiscoveryError("nameserver is invalid: write an IP address with an optional port") }
    }
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    var resolver = ResolverFile(nameServers: nameServer.map { [$0] } ?? [])
    if nameServer == nil { resolver = ResolverFile(try await lookup.host.read(ResolverFile.path) ?? []) }
    var failure: (any Error)?
    for candidate in resolver.names(for: name) {
      do {
        let targets = try await lookup.host.serviceRecords(of: candidate, at: resolver.nameServers)
        if !targets.isEmpty { return targets.flatMap(Self.addresses(of:)) }
      } catch {
        try Task.checkCancellation()
        failure = failure ?? error
      }
    }
    throw failure ?? DiscoveryError("\(name) has no SRV records")
  }

  private static func addresses(of target: ServiceTarget) -> [String] {
    // The target "." says that the service is not offered.
    guard target.host != ".", target.host.isName(allowing: "._-"), target.port > 0 else { return [] }
    // Without its final dot, the name is also found in /etc/hosts.
    let hosts = target.addresses.isEmpty ? [String(target.host.dropLast())] : target.addresses
    return hosts.map { HostAndPort.join($0, target.port) }
  }
}

/// What SRV lookups need from resolv.conf(5).
struct ResolverFile {
  static let path = "/etc/resolv.conf"

  var nameServers: [String] = []
  var searchDomains: [String] = []
  /// A name with fewer dots is tried in the search domains first.
  var dots = 1

  /// The names to try, in order.
  func names(for name: String) -> [String] {
    if name.hasSuffix(".") { return [name] }
    let searched = searchDomains.map { "\(name).\($0)" }
    return name.count { $0 == "." } >= dots ? [name] + searched : searched + [name]
  }
}

extension ResolverFile {
  init(_ content: [UInt8]) {
    self.init()
    for line in String(decoding: content, as: UTF8.self).split(whereSeparator: \.isNewline) {
      let words = line.prefix { $0 != "#" && $0 != ";" }.split(whereSeparator: \.isWhitespace).map(String.init)
      let values = words.dropFirst()
      switch words.first {
      case "nameserver": nameServers += values.prefix(1).filter { IPAddress($0) != nil }
      case "search", "domain": searchDomains = values.filter { $0 != "." }
      case "options":
        dots = values.last { $0.hasPrefix("ndots:") }.flatMap { Int($0.dropFirst("ndots:".count)) } ?? dots
      default: break
      }
    }
    if nameServers.isEmpty { nameServers = ["127.0.0.1"] }
  }
}
