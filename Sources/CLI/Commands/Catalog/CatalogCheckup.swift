import ConsulClient
import Model

import struct ProconsulSubjects.Diagnosis

/// Compares the catalog with the members of the cluster. A pure core.
struct CatalogCheckup {
  /// A node with what is registered on it.
  struct Entry: Record {
    var name = ""
    var address = ""
    var services: [NodeService] = []
    var checks: [HealthCheck] = []
    var peerName = ""

    static let schema = Schema<Entry>("NodeInfo") {
      $0.field("PeerName", \.peerName)
      $0.field("Node", \.name)
      $0.field("Address", \.address)
      $0.field("Services", \.services)
      $0.field("Checks", \.checks)
    }
  }

  var nodes: [Entry]
  var members: [AgentMember]

  private var alive: [AgentMember] { members.filter { $0.status == 1 } }

  /// Nodes whose agent has failed according to both the leader and gossip. External nodes have no agent, and so no
  /// `serfHealth`.
  var abandoned: [Entry] {
    let names = Set(alive.map { $0.name.folded })
    return nodes.filter { node in
      !names.contains(node.name.folded)
        && node.checks.contains { $0.checkID == "serfHealth" && $0.status == "critical" }
    }
  }

  /// Also consults gossip, because the token may not be allowed to read the service.
  func isServer(_ node: Entry) -> Bool {
    node.services.contains { $0.id == "consul" }
      || members.contains { $0.tags["role"] == "consul" && $0.name == node.name }
  }

  var findings: [Diagnosis.Finding] { goneAgents + duplicates + clashes }

  private var goneAgents: [Diagnosis.Finding] {
    abandoned.map { node in
      let instances = node.services.isEmpty ? "none" : node.services.map(\.id).sorted().joined(separator: ", ")
      return Diagnosis.Finding(
        "agent gone", .warning, "The agent of \(node.name) (\(node.address)) is gone. Instances: \(instances).",
        remedy: isServer(node)
          ? "It is a server, which -clean leaves alone: see `consul operator diagnose`."
          : "Start it again, or remove the node with -clean.")
    }
  }

  private var duplicates: [Diagnosis.Finding] {
    // The same id on several nodes is normal. With the same address too, one process has registered with several agents.
    let instances = nodes.flatMap { node in
      node.services.compactMap { service -> (String, String)? in
        let address = service.address.isEmpty ? node.address : service.address
        let isLocal = ["127.0.0.1", "::1", "localhost"].contains(address)
        return isLocal ? nil : ("\(service.id) at \(address):\(service.defaultPort)", node.name)
      }
    }
    return shared(instances).map {
      Diagnosis.Finding(
        "duplicate id", .warning, "The instance \($0) is registered on several nodes: \($1).",
        remedy:
          "Run `consul services deregister -id=ID` at all of their agents but one; otherwise it gets more than its share."
      )
    }
      + shared(alive.compactMap { member in member.tags["id"].map { ($0, member.name) } }).map {
        Diagnosis.Finding(
          "duplicate id", .warning, "Several agents have the node id \($0): \($1).",
          remedy: "Delete node-id in the data directory of the copy, and restart it.")
      }
  }

  private var clashes: [Diagnosis.Finding] {
    shared(nodes.flatMap(\.services).map { ($0.service.folded, $0.service) }).map {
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
