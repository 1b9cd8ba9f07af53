package import Model
package import ProconsulBaseSubjects

/// Compares the catalog with the members of the cluster. A pure core.
package struct CatalogCheckup {
  /// A node with what is registered on it.
  package struct Entry: Record {
    package var name = ""
    var address = ""
    package var services: [NodeService] = []
    var checks: [HealthCheck] = []
    package var peerName = ""

    package init() {}

    package init(_ details: NodeDetails) {
      name = details.node.value.node
      address = details.node.value.address
      services = details.services.map(\.value)
      checks = details.checks.map(\.value)
    }

    package static let schema = Schema<Entry>("NodeInfo") {
      $0.field("PeerName", \.peerName)
      $0.field("Node", \.name)
      $0.field("Address", \.address)
      $0.field("Services", \.services)
      $0.field("Checks", \.checks)
    }
  }

  /// An agent as gossip knows it.
  package struct Member {
    package let name: String
    let isAlive: Bool
    let id: String?
    let isServer: Bool

    /// - Parameters:
    ///   - status: Serf's number.
    ///   - id: the tag of that name.
    ///   - role: the tag of that name.
    package init(name: String, status: Int, id: String?, role: String?) {
      self.name = name
      self.id = id
      isAlive = status == 1
      isServer = role == "consul"
    }
  }

  package var nodes: [Entry]
  package var members: [Member]

  package init(nodes: [Entry], members: [Member]) {
    self.nodes = nodes
    self.members = members
  }

  private var alive: [Member] { members.filter(\.isAlive) }

  /// Nodes whose agent has failed according to both the leader and gossip. External nodes have no agent, and so no
  /// `serfHealth`. During central maintenance an agent is expected to be offline, and removing its node would end the
  /// maintenance.
  package var abandoned: [Entry] {
    let names = Set(alive.map { $0.name.folded })
    return nodes.filter { node in
      !names.contains(node.name.folded) && !node.checks.contains(where: \.isCentralMaintenance)
        && node.checks.contains { $0.checkID == "serfHealth" && $0.status == "critical" }
    }
  }

  /// Also consults gossip, because the token may not be allowed to read the service.
  package func isServer(_ node: Entry) -> Bool {
    node.services.contains { $0.id == "consul" }
      || members.contains { $0.isServer && $0.name == node.name }
  }

  package var findings: [Diagnosis.Finding] { goneAgents + duplicates + clashes }

  private var goneAgents: [Diagnosis.Finding] {
    abandoned.map { node in
      // An empty list proves nothing: the node may have instances that the token or the namespace hides.
      let names = node.services.map { $0.label($0.id) }.sorted()
      let instances = names.isEmpty ? "" : " Instances: \(names.joined(separator: ", "))."
      return Diagnosis.Finding(
        "agent gone", .warning, "The agent of \(node.name) (\(node.address)) is gone.\(instances)",
        remedy: isServer(node)
          ? "It is a server, which `consul catalog doctor -clean` leaves alone: see `consul operator diagnose`."
          : "Start it again, or remove the node with `consul catalog doctor -clean`.", downNodes: [node.name])
    }
  }

  private var duplicates: [Diagnosis.Finding] {
    // The same id on several nodes is normal. With the same address too, one process has registered with several agents.
    let instances = nodes.flatMap { node in
      node.services.compactMap { service -> (String, String)? in
        let address = service.address.isEmpty ? node.address : service.address
        let isLocal = ["127.0.0.1", "::1", "localhost"].contains(address)
        return isLocal ? nil : ("\(service.label(service.id)) at \(address):\(service.defaultPort)", node.name)
      }
    }
    return shared(instances).map {
      Diagnosis.Finding(
        "duplicate id", .warning, "The instance \($0) is registered on several nodes: \($1).",
        remedy:
          "Run `consul services deregister -id=ID` at all of their agents but one; otherwise it gets more than its share."
      )
    }
      + shared(alive.compactMap { member in member.id.map { ($0, member.name) } }).map {
        Diagnosis.Finding(
          "duplicate id", .warning, "Several agents have the node id \($0): \($1).",
          remedy: "Delete node-id in the data directory of the copy, and restart it.")
      }
  }

  private var clashes: [Diagnosis.Finding] {
    shared(nodes.flatMap(\.services).map { ($0.label($0.service.folded), $0.label($0.service)) }).map {
      Diagnosis.Finding(
        "name clash", .warning, "Services differ only in case: \($1).",
        remedy: "Lookups return them together, while ACL rules tell them apart. Register them under one spelling.")
    }
      + shared(alive.map { ($0.name.folded, $0.name) }).map {
        Diagnosis.Finding(
          "name clash", .warning, "Agents differ only in case: \($1).",
          remedy: "The catalog has one node for them. Give each its own node_name.")
      }
  }

  /// The keys with more than one distinct value, each with a list of its values.
  private func shared(_ pairs: [(String, String)]) -> [(key: String, values: String)] {
    Dictionary(grouping: pairs, by: \.0).mapValues { Set($0.map(\.1)) }.filter { $1.count > 1 }
      .map { ($0, $1.sorted().joined(separator: ", ")) }.sorted { $0.0 < $1.0 }
  }
}

extension NodeService {
  /// A service's name or ID, prefixed with its namespace unless that is the default.
  fileprivate func label(_ name: String) -> String { ServiceName(name, in: scope).label(from: scope.defaultNamespace) }
}
