import ConsulClient
import Model

/// `consul rtt`: the network distance between two nodes.
enum RTTCommand {
  private static let wan = Flag.bool("wan", "Use the WAN coordinates of servers.")
  private static let wrongNames = "-wan needs each server's datacenter: write NODE.DATACENTER, such as n1.dc1"

  static var command: Command {
    Command(
      usage: "Usage: consul rtt [options] node1 [node2]",
      about: """
        Estimates the round-trip time between two nodes from their network coordinates. The second node defaults to the
        agent's own. With -wan both are servers, written as <node name>.<datacenter>.

            $ consul rtt n1 n2
            $ consul rtt -wan n1.dc1 n2.dc2
        """,
      clientFlags: ClientFlags.connection,
      flags: [wan.any],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    guard (1...2).contains(invocation.arguments.count) else {
      throw CommandFailure("Expected one node name, or two", showsHelp: true)
    }
    let client = try invocation.client()
    let isWAN = invocation[wan]
    let first = invocation.arguments[0]
    let second = try await invocation.arguments.count == 2 ? invocation.arguments[1] : ownName(client, isWAN: isWAN)
    let pair: (Coordinate?, Coordinate?)
    if isWAN {
      pair = try await servers(first, second, client)
    } else {
      pair = try await nodes(first, second, client)
    }
    guard let a = pair.0 else { throw missing(first) }
    guard let b = pair.1 else { throw missing(second) }
    let milliseconds = fixed(a.distance(to: b) * 1000)
    invocation.console.out(
      "Estimated \(first) <-> \(second) rtt: \(milliseconds) ms (using \(isWAN ? "WAN" : "LAN") coordinates)")
    return 0
  }

  private static func missing(_ node: String) -> CommandFailure {
    CommandFailure("Could not find a coordinate for node \"\(node)\"")
  }

  private static func ownName(_ client: ConsulClient, isWAN: Bool) async throws -> String {
    let agent = try await explaining("Unable to look up agent info") { try await client.agent.describe() }
    let name = agent["Config"]?["NodeName"]?.string ?? ""
    return isWAN ? "\(name).\(agent["Config"]?["Datacenter"]?.string ?? "")" : name
  }

  /// Nodes may have coordinates in several segments; only those in the same segment are comparable.
  private static func nodes(
    _ first: String, _ second: String, _ client: ConsulClient
  ) async throws -> (Coordinate?, Coordinate?) {
    let nodes = try await explaining("Error getting coordinates") { try await client.coordinates.nodes() }
    let a = nodes.filter { $0.node.lowercased() == first.lowercased() }
    let b = nodes.filter { $0.node.lowercased() == second.lowercased() }
    for one in a {
      if let other = b.first(where: { $0.segment == one.segment }) { return (one.coord, other.coord) }
    }
    return (a.first?.coord, a.isEmpty || b.isEmpty ? b.first?.coord : nil)
  }

  /// Coordinates of different areas are not comparable, so both servers must be in the same area.
  private static func servers(
    _ first: String, _ second: String, _ client: ConsulClient
  ) async throws -> (Coordinate?, Coordinate?) {
    let a = try parts(first)
    let b = try parts(second)
    let areas = try await explaining("Error getting coordinates") { try await client.coordinates.datacenters() }
    let found = Self.find(a, in: areas)
    let others = Self.find(b, in: areas)
    for one in found {
      if let other = others.first(where: { $0.area == one.area }) { return (one.coordinate, other.coordinate) }
    }
    return (nil, nil)
  }

  private static func find(
    _ name: (node: String, datacenter: String), in areas: [Coordinates.Area]
  ) -> [(area: String, coordinate: Coordinate)] {
    areas.filter { $0.datacenter == name.datacenter }.flatMap { area in
      area.nodes.filter { $0.node.lowercased() == name.node.lowercased() }.map { (area.id, $0.coord ?? Coordinate()) }
    }
  }

  private static func parts(_ name: String) throws(CommandFailure) -> (node: String, datacenter: String) {
    let parts = name.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 2 else { throw CommandFailure(wrongNames) }
    return (String(parts[0]), String(parts[1]))
  }

  /// Three decimals.
  ///
  /// Coordinates come from other agents, so they may have different dimensions or unrealistic distances.
  static func fixed(_ value: Double) -> String {
    guard value.isFinite else { return value.isNaN ? "NaN" : value < 0 ? "-Inf" : "+Inf" }
    guard value.magnitude < 1e12 else { return "\(value)" }
    let thousandths = Int((value.magnitude * 1000).rounded())
    let digits = String(thousandths % 1000)
    let sign = value < 0 ? "-" : ""
    return "\(sign)\(thousandths / 1000).\(String(repeating: "0", count: 3 - digits.count))\(digits)"
  }
}
