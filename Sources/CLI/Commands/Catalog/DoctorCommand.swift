import ConsulClient
import Model
import ProconsulBaseSubjects
import ProconsulOperator

/// `consul catalog doctor`
enum DoctorCommand {
  private static let clean = Flag.bool(
    "clean", "Deregister the nodes whose client agent is gone, together with their service instances.")

  static var command: Command {
    Command(
      usage: "Usage: consul catalog doctor [options]",
      about: """
        Checks the catalog of the agent's datacenter for entries that should not be there: instances whose agent is
        gone, duplicate ids, and names that differ only in case.

            $ consul catalog doctor
            $ consul catalog doctor -clean

        -clean never removes servers, external nodes, or anything that a running agent has registered. Removing a node
        ends its sessions. If the agent of a removed node returns, it registers its services again.

        The exit code is 1 if any problem remains.
        """,
      clientFlags: ClientFlags.connection, flags: ClientFlags.tenancy + [clean.any, ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let client = try await explaining("Error reading the catalog") { try await invocation.acrossNamespaces() }
        .quietClient()
      var checkup = try await explaining("Error reading the catalog") { try await read(client, invocation.console) }
      let removable = invocation[clean] ? checkup.abandoned.filter { !checkup.isServer($0) } : []
      if !removable.isEmpty, ![nil, "*", Scope.defaultName].contains(invocation.namedScope.namespace) {
        throw CommandFailure(
          "-clean removes nodes with the instances of all namespaces: run it without -namespace and CONSUL_NAMESPACE")
      }
      let members = Set(checkup.members.map(\.name))
      for node in removable {
        try await explaining("Error removing \(node.name)") {
          // While gossip knows the member, the leader would register it again.
          if members.contains(node.name) { try await client.agent.forceLeave(node.name, prune: true) }
          try await client.inNamespace("").catalog.deregister(node: node.name)
        }
        if !isJSON { invocation.console.out("Removed \(node.name) with \(node.services.count) instances.") }
      }
      let removed = Set(removable.map(\.name))
      checkup.nodes.removeAll { removed.contains($0.name) }
      let diagnosis = Diagnosis(checkup.findings)
      let text =
        diagnosis.findings.isEmpty
        ? "No problems on \(checkup.nodes.count) nodes." : DiagnosisCommands.text(of: diagnosis)
      invocation.console.out(isJSON ? try Dynamic(json: Array(diagnosis.json.utf8)).prettyText : text)
      try? await invocation.acrossNamespaces().noteOtherScopes(isAboutAgent: true)
      return diagnosis.findings.isEmpty ? 0 : 1
    }
  }

  private static func read(_ client: ConsulClient, _ console: Console) async throws -> CatalogCheckup {
    let response = try await client.perform(APIRequest("GET", "/v1/internal/ui/nodes"))
    let nodes = try [NodeDumpEntry](from: response.json(), DecodingContext(.api)).map(\.details)
    // Requests without a token are not told that results were filtered, but every catalog has a server.
    guard !nodes.isEmpty else { throw CommandFailure("The token is not allowed to read any node.") }
    if response.header("X-Consul-Results-Filtered-By-ACLs") == "true" {
      console.err("[WARN] The token may not read all nodes and services, so only those that it can read are examined.")
    }
    let members = try await client.agent.members()
    return CatalogCheckup(nodes, members: members.map { ($0.name, $0.status == 1, $0.tags["id"], $0.tags["role"]) })
  }
}
