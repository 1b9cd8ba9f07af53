import ConsulClient
import Model

/// `consul operator usage …`: usage statistics.
enum UsageCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator usage <subcommand> [options] [args]",
    about: "Shows usage statistics for the agent's datacenter, or for all datacenters.",
    entries: [.command("instances", "Counts service instances") { instances }])

  private static let onlyBillable = Flag.bool("billable", "Show only billable services and nodes.")
  private static let onlyConnect = Flag.bool("connect", "Show only service mesh instances.")
  private static let all = Flag.bool("all-datacenters", "Include all datacenters.")

  static var instances: Command {
    Command(
      usage: "Usage: consul operator usage instances [options]",
      about: """
        Counts service instances, nodes, and service mesh instances.

            $ consul operator usage instances -all-datacenters
        """,
      clientFlags: ClientFlags.query,
      flags: [onlyBillable.any, onlyConnect.any, all.any]
    ) { invocation in
      if invocation[onlyBillable], invocation[onlyConnect] {
        throw CommandFailure("-billable and -connect conflict: pass one, or neither to see both")
      }
      let usage = try await invocation.withClient("Error fetching usage information") {
        try await $0.operator.usage(global: invocation[all], invocation.queryOptions)
      }
      let report = UsageReport(usage, showsDatacenters: invocation[all])
      var sections: [String] = []
      if !invocation[onlyConnect] { sections += [report.billable, report.nodes] }
      if !invocation[onlyBillable] { sections.append(report.connect) }
      invocation.console.out(sections.joined(separator: "\n") + (invocation[onlyBillable] ? "\n" : ""))
      return 0
    }
  }
}

/// The tables of `consul operator usage instances`.
struct UsageReport {
  private struct Datacenter {
    var name: String
    var services: Int
    var billable: Int
    var nodes: Int
    /// Instances of the mesh by kind.
    var connect: [(kind: String, count: Int)]
  }

  private let datacenters: [Datacenter]
  private let showsDatacenters: Bool

  init(_ usage: DynamicObject, showsDatacenters: Bool) {
    func count(_ value: Dynamic?) -> Int { value?.int.flatMap { Int(exactly: $0) } ?? 0 }
    datacenters = usage.sorted { $0.key < $1.key }.map { name, usage in
      Datacenter(
        name: name, services: count(usage["Services"]), billable: count(usage["BillableServiceInstances"]),
        nodes: count(usage["Nodes"]),
        connect: (usage["ConnectServiceInstances"]?.object ?? DynamicObject()).sorted { $0.key < $1.key }
          .map { (kind: $0.key, count: count($0.value)) })
    }
    self.showsDatacenters = showsDatacenters
  }

  var billable: String {
    let total = datacenters.reduce(0) { $0 + $1.billable }
    var lines = ["Billable Service Instances Total: \(total)"]
    lines += datacenters.map { "\($0.name) Billable Service Instances: \($0.billable)" }
    lines += ["", "Billable Services"]
    var rows = [["Datacenter", "Services", "Service instances"]]
    rows += datacenters.map { [$0.name, String($0.services), String($0.billable)] }
    if showsDatacenters {
      let services = datacenters.reduce(0) { $0 + $1.services }
      rows += [["", "", ""], ["Total", String(services), String(total)]]
    }
    return Lines.block(lines) + Self.table(rows, droppingFirst: !showsDatacenters) + "\n\n"
  }

  var nodes: String {
    var rows = [["Datacenter", "Count            "]]
    rows += datacenters.map { [$0.name, String($0.nodes)] }
    rows += [["", ""], ["Total", String(datacenters.reduce(0) { $0 + $1.nodes })]]
    return "Nodes\n" + Self.table(rows, droppingFirst: false) + "\n\n"
  }

  var connect: String {
    var rows = [["Datacenter", "Type", "Service instances"]]
    for datacenter in datacenters {
      rows += datacenter.connect.map { [datacenter.name, $0.kind, String($0.count)] }
    }
    if showsDatacenters {
      let total = datacenters.reduce(0) { $0 + $1.connect.reduce(0) { $0 + $1.count } }
      rows += [["", "", ""], ["Total", "", String(total)]]
    }
    return "Connect Services\n" + Self.table(rows, droppingFirst: !showsDatacenters)
  }

  private static func table(_ rows: [[String]], droppingFirst: Bool) -> String {
    Columns.render(droppingFirst ? rows.map { Array($0.dropFirst()) } : rows, glue: "      ")
  }
}
