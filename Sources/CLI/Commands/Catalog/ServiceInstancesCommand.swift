import Basics
import ConsulClient
import Model

/// `consul catalog service NAME`
enum ServiceInstancesCommand {
  private static let filter = Flag.string("filter", "Filter expression, as for /v1/health/service.")
  private static let tag = Flag.strings("tag", "Show only instances with this tag. May be given several times.")

  static var command: Command {
    Command(
      usage: "Usage: consul catalog service [options] NAME",
      about: """
        Lists the instances of a service with their health. Checks that are not passing are listed below the table.

            $ consul catalog service web
        """,
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [filter.any, tag.any]
    ) { given in
      guard given.arguments.count == 1, let label = given.arguments.first else {
        throw CommandFailure("Expected one argument: the name of the service")
      }
      let (name, invocation) = try await given.placing(onlyService: label, .readsExports)
      var options = invocation.queryOptions
      options.filter = invocation[filter]
      let instances = try await invocation.withClient("Error listing instances") { [options] in
        try await $0.health.instances(of: name, tags: invocation[tag], onlyPassing: false, options).value
      }
      guard !instances.isEmpty else {
        throw CommandFailure(
          "No instances of \(name.goQuoted) found. Check the name, and that the token may read the service and its nodes."
        )
      }
      invocation.console.out(report(instances))
      return 0
    }
  }

  static func report(_ instances: [Consul.Instance]) -> String {
    let rows = instances.map { instance in
      let address = instance.port == 0 ? instance.host : HostAndPort.join(instance.host, instance.port)
      return [
        instance.node.node, instance.service.id, address, instance.status.rawValue,
        instance.service.tags.joined(separator: ","),
      ]
    }
    let table = Columns.render([["Node", "ID", "Address", "Status", "Tags"]] + rows)
    let problems = instances.flatMap { instance in
      instance.checks.filter { $0.health != .passing }.map { problem($0, of: instance) }
    }
    return problems.isEmpty ? table : table + "\n\n" + Lines.join(problems)
  }

  private static func problem(_ check: HealthCheck, of instance: Consul.Instance) -> String {
    let text = "\(instance.service.id) on \(instance.node.node): \(check.name.goQuoted) is \(check.status)"
    // The reason for maintenance is in the notes.
    let detail = (check.output.isEmpty ? check.notes : check.output).prefix { !$0.isNewline }
    return detail.isEmpty ? text : "\(text): \(String(detail).printable())"
  }
}
