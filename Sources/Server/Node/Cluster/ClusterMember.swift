import Model
package import ProconsulKernel

/// A member of a gossip pool.
package struct ClusterMember: Sendable, Equatable {
  package enum Status: String, Sendable {
    case none, alive, leaving, left, failed
  }

  package var name: String
  /// Advertised IP address.
  package var address: String
  /// The gossip port.
  package var port: Int
  package var tags: [String: String]
  package var status: Status
  /// Supported and current versions of the Serf protocol, shown in the catalog.
  package var protocolMinimum: Int
  package var protocolMaximum: Int
  package var protocolCurrent: Int

  package init(
    name: String, address: String, port: Int, tags: [String: String], status: Status = .alive, protocolMinimum: Int = 1,
    protocolMaximum: Int = 5, protocolCurrent: Int = 2
  ) {
    self.name = name
    self.address = address
    self.port = port
    self.tags = tags
    self.status = status
    self.protocolMinimum = protocolMinimum
    self.protocolMaximum = protocolMaximum
    self.protocolCurrent = protocolCurrent
  }

  /// The node id, or "" if the member has none.
  package var nodeID: String { tags["id"] ?? "" }
  package var datacenter: String { tags["dc"] ?? "" }

  /// Whether this is a client agent.
  package var isClient: Bool { tags["role"] == "node" }
}

/// A server in a gossip pool, with the contents of its tags (wire/gossip.md, section 10).
package struct ServerMember: Sendable, Equatable {
  package var id: String
  /// The gossip name; in the WAN pool it ends in the datacenter.
  package var name: String
  package var datacenter: String
  /// `ip:port` for server RPC, which also identifies the server in the Raft configuration. For a server behind mesh gateways it is
  /// `name/ip:port`: datacenters that are federated in this way may use the same IP addresses.
  package var rpcAddress: String
  package var rpcPort: Int
  /// The server's `bootstrap_expect`; 0 if not set.
  package var expect: Int
  /// Whether the server has `bootstrap` set.
  package var bootstraps: Bool
  /// A permanent non-voter.
  package var isReadReplica: Bool
  package var usesTLS: Bool
  package var version: String
  package var software: ServerSoftware
  package var raftVersion: Int
  /// The WAN gossip port, if any.
  package var wanPort: Int?
  package var grpcPort: Int?
  package var grpcTLSPort: Int?
  /// Nil for a server that does not check cluster IDs.
  package var cluster: ClusterClaim?
  /// Nil for a server that has no format number, no state yet, or no data directory.
  package var formatClaim: FormatClaim?
  package var status: ClusterMember.Status

  /// Product and version, for people.
  package var release: String { software.description }

  /// Whether it runs Consul and has not left.
  package var isActiveConsul: Bool { software.own == nil && status != .left }

  /// Nil for a member that is not a server or has invalid tags.
  package init?(_ member: ClusterMember) {
    let tags = member.tags
    guard tags["role"] == "consul", let port = Self.number(tags["port"]), (1...65535).contains(port),
      Self.number(tags["vsn"]) != nil
    else { return nil }
    for name in ["expect", "raft_vsn", "wan_join_port", "grpc_port", "grpc_tls_port"] {
      if let text = tags[name], Self.number(text) == nil { return nil }
    }
    for (name, text) in tags where name.hasPrefix("ft_") && Self.number(text) == nil { return nil }
    let build = tags["build"] ?? ""
    guard let version = Self.version(in: build), let software = ServerSoftware(build: build) else { return nil }
    let grpc = Self.number(tags["grpc_port"])
    let grpcTLS = Self.number(tags["grpc_tls_port"])
    if grpc != nil || grpcTLS != nil, max(grpc ?? 0, grpcTLS ?? 0) <= 0 { return nil }
    id = member.nodeID
    name = member.name
    datacenter = member.datacenter
    rpcPort = port
    rpcAddress = member.address.contains(":") ? "[\(member.address)]:\(port)" : "\(member.address):\(port)"
    expect = Self.number(tags["expect"]) ?? 0
    bootstraps = tags["bootstrap"] == "1"
    isReadReplica = tags["read_replica"] == "1" || tags["nonvoter"] == "1"
    usesTLS = tags["use_tls"] == "1"
    self.version = version
    self.software = software
    raftVersion = Self.number(tags["raft_vsn"]) ?? 0
    wanPort = Self.number(tags["wan_join_port"])
    grpcPort = grpc
    grpcTLSPort = grpcTLS
    cluster = ClusterClaim(tags: tags)
    formatClaim = FormatClaim(tags: tags)
    status = member.status
  }

  /// The server as one that is reached through mesh gateways.
  var behindGateways: ServerMember {
    var server = self
    server.rpcAddress = "\(name)/\(rpcAddress)"
    return server
  }

  /// The name of the server with this `rpcAddress`; nil if it is reached directly.
  package static func name(inGatewayAddress address: String) -> String? {
    address.lastIndex(of: "/").map { String(address[..<$0]) }
  }

  private static func number(_ text: String?) -> Int? { text.flatMap { Int($0) } }

  /// Extracts `x.y.z` from a build such as `1.21.4:abcdef01`.
  private static func version(in build: String) -> String? {
    let text = build.prefix { $0 != ":" }
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count >= 3, parts.prefix(2).allSatisfy({ Int($0) != nil }), parts[2].first?.isNumber == true else {
      return nil
    }
    return String(text)
  }
}

extension ClusterMember {
  /// The gossip tag that marks agents with `tenancy.enabled`.
  package static let tenancyTag = "tenancy"

  package var lacksTenancy: Bool { tags[Self.tenancyTag] == nil && tags["build"] != nil }
}
