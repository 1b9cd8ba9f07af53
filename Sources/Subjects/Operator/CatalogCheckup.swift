package import Model
package import ProconsulBaseSubjects
import ProconsulStore

/// Compares the catalog with the members of the cluster. A pure core.
package struct CatalogCheckup {
  /// An agent as gossip knows it. `id` and `role` are its tags of those names.
  package typealias Member = (name: String, isAlive: Bool, id: String?, role: String?)

  package var nodes: [NodeDetails]
  package let members: [Member]
  private let servers: Set<String>

  package init(_ nodes: [NodeDetails], members: [Member]) {
    self.nodes = nodes.filter(\.node.value.peerName.isEmpty)
    self.members = members
    servers = Set(members.filter { $0.role == "consul" }.map(\.name))
  }

  private var alive: [Member] { members.filter(\.isAlive) }

  /// Nodes whose agent has failed according to both the leader and gossip. External nodes have no agent, and so no
  /// `serfHealth`. During central maintenance an agent is expected to be offline, and removing its node would end the
  /// maintenance.
  package var abandoned: [NodeDetails] {
    let names = Set(alive.map { $0.name.folded })
    return nodes.filter { node in
      !names.contains(node.name.folded) && !node.checks.contains(where: \.value.isCentralMaintenance)
        && node.checks.contains { $0.value.checkID == "serfHealth" && $0.value.status == "critical" }
    }
  }

  /// Also consults gossip, because the token may not be allowed to read the service.
  package func isServer(_ node: NodeDetails) -> Bool {
    node.services.contains { $0.value.id == "consul" } || servers.contains(node.name)
  }

  package var findings: [Finding] { goneAgents + duplicates + clashes }

  private var goneAgents: [Finding] {
    abandoned.map { node in
      // An empty list proves nothing: the node may have instances that the token or the namespace hides.
      let names = node.services.map { $0.value.label($0.value.id) }.sorted()
      let instances = names.isEmpty ? "" : " Instances: \(Finding.list(names))."
      return Finding(
        "agent gone", .warning, "The agent of \(node.name) (\(node.node.value.address)) is gone.\(instances)",
        remedy: isServer(node)
          ? "Start it again, or replace it. It is a server, so `consul catalog doctor -clean` leaves it alone."
          : "Start it again, or remove the node with `consul catalog doctor -clean`.", downNodes: [node.name])
    }
  }

  private var duplicates: [Finding] {
    // The same id on several nodes is normal. With the same address too, one process has registered with several agents.
    let instances = nodes.flatMap { node in
      node.services.map(\.value).compactMap { service -> (String, String)? in
        let address = service.address.isEmpty ? node.node.value.address : service.address
        let isLocal = ["127.0.0.1", "::1", "localhost"].contains(address)
        return isLocal ? nil : ("\(service.label(service.id)) at \(address):\(service.defaultPort)", node.name)
      }
    }
    return shared(instances).map {
      Finding(
        "duplicate id", .warning, "The instance \($0) is registered on several nodes: \($1).",
        remedy:
          "Run `consul services deregister -id=ID` at all of their agents but one; otherwise it gets more than its share."
      )
    }
      + shared(alive.compactMap { member in member.id.map { ($0, member.name) } }).map {
        Finding(
          "duplicate id", .warning, "Several agents have the node id \($0): \($1).",
          remedy: "Delete node-id in the data directory of the copy, and restart it.")
      }
  }

  private var clashes: [Finding] {
    let services = nodes.flatMap(\.services).lazy.map(\.value)
    return shared(services.map { ($0.label($0.service.folded), $0.label($0.service)) }).map {
      Finding(
        "name clash", .warning, "Services differ only in case: \($1).",
        remedy: "Lookups return them together, while ACL rules tell them apart. Register them under one spelling.")
    }
      + shared(alive.map { ($0.name.folded, $0.name) }).map {
        Finding(
          "name clash", .warning, "Agents differ only in case: \($1).",
          remedy: "The catalog has one node for them. Give each its own node_name.")
      }
  }

  /// The keys with more than one distinct value, each with a list of its values.
  private func shared(_ pairs: [(String, String)]) -> [(key: String, values: String)] {
    Dictionary(grouping: pairs, by: \.0).filter { $1.count > 1 }.mapValues { Set($0.map(\.1)) }.filter { $1.count > 1 }
      .map { ($0, Finding.list($1.sorted())) }.sorted { $0.0 < $1.0 }
  }
}

extension NodeDetails {
  package var name: String { node.value.node }
}

extension NodeService {
  /// A service's name or ID, prefixed with its namespace unless that is the default.
  fileprivate func label(_ name: String) -> String { ServiceName(name, in: scope).label(from: scope.defaultNamespace) }
}
