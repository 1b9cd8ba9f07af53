import Basics

/// The identity in a mesh certificate: its URI SAN (SPIFFE-ID, section 2).
public struct SPIFFEIdentity: Sendable, Hashable {
  public enum Kind: Sendable, Hashable {
    case service(namespace: String, datacenter: String, name: String)
    /// A client agent, by the name of its node.
    case agent(datacenter: String, node: String)
    /// The servers of a datacenter.
    case server(datacenter: String)
    case meshGateway(datacenter: String)
    /// The authority itself.
    case authority
  }

  /// Used by an agent that has not learned the cluster's trust domain yet.
  public static let unknownTrustDomain = "unknown.consul"
  /// The maximum length in bytes (SPIFFE-ID, section 2.3).
  static let sizeMax = 2048

  public var trustDomain: String
  public var kind: Kind
  /// The admin partition of a service, an agent or a mesh gateway.
  public var partition: String

  public init(trustDomain: String, _ kind: Kind, partition: String = Scope.defaultName) {
    self.partition = partition
    self.trustDomain = trustDomain
    self.kind = kind
  }

  /// Nil if the URI is not a mesh identity.
  public init?(uri: String) {
    guard uri.utf8.count <= Self.sizeMax, uri.utf8.starts(with: "spiffe://".utf8) else { return nil }
    let rest = uri.dropFirst(9)
    guard !rest.utf8.contains(where: { $0 == UInt8(ascii: "?") || $0 == UInt8(ascii: "#") }) else { return nil }
    let parts = rest.split(separator: "/", omittingEmptySubsequences: false)
    guard let domain = parts.first, !domain.isEmpty else { return nil }
    var path = parts.dropFirst().compactMap { Self.decoded($0) }
    guard path.count == parts.count - 1, path.allSatisfy({ !$0.isEmpty }) else { return nil }
    var partition = Scope.defaultName
    if path.count > 2, path[0] == "ap" {
      partition = path[1]
      path.removeFirst(2)
      // Proxies compare identities as text, so only the canonical spelling is accepted.
      let scope = Scope(partition: partition)
      guard scope.partitionOrEmpty == partition, scope.nameProblem == nil else { return nil }
    }
    guard let kind = Kind(path) else { return nil }
    if case .server = kind, partition != Scope.defaultName { return nil }
    self.init(trustDomain: domain.lowercased(), kind, partition: partition)
  }

  /// The service that the identity names; nil for other identities, or if the namespace is not spelled as in
  /// certificates.
  package var service: ServiceName? {
    guard case .service(let namespace, _, let name) = kind else { return nil }
    let scope = Scope(namespace: namespace, partition: partition)
    return scope.namespace == namespace && scope.nameProblem == nil ? ServiceName(name, in: scope) : nil
  }

  public var uri: String {
    let path = ((partition == Scope.defaultName ? [] : ["ap", partition]) + kind.path).map { "/" + Self.encoded($0) }
      .joined()
    return "spiffe://\(trustDomain)\(path)"
  }

  /// Percent-encoded as a segment of a path (RFC 3986, section 3.3).
  private static func encoded(_ text: String) -> String {
    PercentEncoding.encode(text.utf8) { PercentEncoding.isUnreserved($0) || "$&+=:@".utf8.contains($0) }
  }

  private static func decoded(_ text: Substring) -> String? {
    PercentEncoding.bytes(of: text.utf8).flatMap { String(validating: $0, as: UTF8.self) }
  }
}

extension SPIFFEIdentity.Kind {
  fileprivate init?(_ path: [String]) {
    switch path.count {
    case 0: self = .authority
    case 6 where path[0] == "ns" && path[2] == "dc" && path[4] == "svc":
      self = .service(namespace: path[1], datacenter: path[3], name: path[5])
    case 6 where path[0] == "agent" && path[1] == "client" && path[2] == "dc" && path[4] == "id":
      self = .agent(datacenter: path[3], node: path[5])
    case 4 where path[0] == "agent" && path[1] == "server" && path[2] == "dc": self = .server(datacenter: path[3])
    case 4 where path[0] == "gateway" && path[1] == "mesh" && path[2] == "dc": self = .meshGateway(datacenter: path[3])
    default: return nil
    }
  }

  fileprivate var path: [String] {
    switch self {
    case .service(let namespace, let datacenter, let name): ["ns", namespace, "dc", datacenter, "svc", name]
    case .agent(let datacenter, let node): ["agent", "client", "dc", datacenter, "id", node]
    case .server(let datacenter): ["agent", "server", "dc", datacenter]
    case .meshGateway(let datacenter): ["gateway", "mesh", "dc", datacenter]
    case .authority: []
    }
  }
}
