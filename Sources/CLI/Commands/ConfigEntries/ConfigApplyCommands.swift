import ConsulClient
import Model
import ProconsulMeshRules
import ProconsulSubjects

/// The commands that work on whole directories of config entries.
extension ConfigCommands {
  static let force = Flag.bool(
    "force", "Also change entries that belong to another set or to the Kubernetes controller.")
  private static let set = Flag.string(
    "set", "Name of the set that these entries belong to. -prune uses the name to find them later.")
  private static let prune = Flag.bool("prune", "Delete the entries in -set that no longer have a file.")
  private static let datacenter = Flag.string(
    "datacenter", default: "dc1", "Datacenter that the entries are meant for. It affects how redirects are checked.")
  private static let sharedFlags =
    ClientFlags.tenancy + [PlannedChange.failOnHarm.any, force.any, ReportFormat.flag.any, prune.any, set.any]

  static var validate: Command {
    Command(
      usage: "Usage: consul config validate [options] PATH...",
      about: """
        Validates config entries without an agent. The command checks each entry, and whether the entries are
        consistent with each other. For a directory, it reads all .hcl and .json files, including those in
        subdirectories.

            $ consul config validate mesh/

        The files must include every entry that another one depends on. For example, a service-router needs the file
        that sets the protocol of its service. To check files against a running datacenter instead, use "consul config
        diff".
        """,
      flags: ClientFlags.tenancy + [datacenter.any]
    ) { invocation in
      let files = try ConfigFiles(invocation)
      let named = invocation.namedScope
      let scope = Scope(namespace: named.namespace ?? "", partition: named.partition ?? "")
      let problems = try ConfigApply.problems(of: files.body, in: scope, datacenter: invocation[datacenter])
      guard problems.isEmpty else { throw CommandFailure(Lines.join(files.lines(of: problems))) }
      for file in files.files {
        for caveat in file.entry.caveats { invocation.console.warn("\(file.path): \(caveat)") }
      }
      invocation.console.out(
        files.files.count == 1 ? "The entry is valid." : "All \(files.files.count) entries are valid.")
      return 0
    }
  }

  static var diff: Command {
    Command(
      usage: "Usage: consul config diff [options] PATH...",
      about: """
        Previews "consul config apply". The output shows which entries would change, which calls between services would
        become denied or allowed, and which listeners, routes, certificates and healthy instances the proxies would
        lose.

            $ consul config diff -set=mesh -prune mesh/

        The command needs only read permissions. The exit code is 0 if nothing would change, 2 if something would
        change, 3 if -fail-on-harm stops the change, and 1 on an error.
        """,
      clientFlags: ClientFlags.query, flags: sharedFlags
    ) { invocation in
      let change = try await plan(invocation)
      let report = try await change.preview()
      let summary =
        "\(report.counts). To apply this only if the stored entries have not changed since, pass "
        + "-unchanged-since=\(report.index)."
      try change.finish(report, report.changes.isEmpty ? "No differences." : summary)
      return report.changes.isEmpty ? 0 : 2
    }
  }

  static var apply: Command {
    Command(
      usage: "Usage: consul config apply [options] PATH...",
      about: """
        Writes the config entries in the given files and directories atomically: either all are written, or none. Only
        the final state has to be valid, so you can change entries that depend on each other in one step.

            $ consul config apply mesh/
            $ consul config apply -set=mesh -prune mesh/

        The command first prints the same preview as "consul config diff". It fails if someone else changes one of the
        entries, or another entry about the same services, between the preview and the write.
        """,
      clientFlags: ClientFlags.query, flags: sharedFlags + [PlannedChange.dryRun.any, PlannedChange.unchangedSince.any]
    ) { invocation in
      try await plan(invocation).run { "consul config rollback -undo=\($0.index)" }
      return 0
    }
  }

  private static func plan(_ invocation: Invocation) async throws -> PlannedChange {
    if invocation[prune], invocation[set].isEmpty {
      throw CommandFailure("-prune deletes only the entries of a named set: add -set")
    }
    if invocation.namedScope.namespace == "*" {
      throw CommandFailure("The namespace * is not allowed here. Name one namespace; each file can also name its own")
    }
    let files = try ConfigFiles(invocation)
    if invocation[prune], let folder = files.emptyFolders.first {
      throw CommandFailure("There is no .hcl or .json file in \(folder), and -prune refuses an empty directory")
    }
    var checked: Set<NamedScope> = []
    for file in files.files where checked.insert(file.scope).inserted {
      _ = try await explaining(file.path) { try await invocation.within(file: file.scope) }
    }
    var change = try PlannedChange("/v1/config-apply", invocation, texts: [set], switches: [force, prune])
    change.request.body = files.body
    change.lines = files.lines
    return change
  }
}
