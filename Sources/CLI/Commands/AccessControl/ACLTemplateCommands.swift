import ConsulClient
import Model
import ProconsulAuthorization

/// `consul acl templated-policy …`
enum ACLTemplateCommands {
  static let group = CommandGroup(
    usage: "Usage: consul acl templated-policy <subcommand> [options] [args]",
    about: """
      Shows the templated policies and the policies that they generate.

          $ consul acl templated-policy list
          $ consul acl templated-policy preview -name builtin/service -var name:api

      To add a template of your own, run `consul acl policy create -template`.
      """,
    entries: [
      .command("list", "Lists the templated policies") { list },
      .command("preview", "Shows the policy generated from a templated policy") { preview },
      .command("read", "Shows a templated policy") { read },
    ])

  private static let name = Flag.string("name", "Name of the templated policy, such as builtin/service.")
  private static let file = Flag.string("file", "File with a templated policy and its variables, in HCL or JSON.")

  static var list: Command {
    Command(
      usage: "Usage: consul acl templated-policy list [options]", about: "Lists the templated policies.",
      clientFlags: ClientFlags.query, flags: ClientFlags.tenancy + [ACLFormat.flag.any]
    ) { invocation in
      let format = try ACLFormat(invocation)
      let all = try await invocation.withClient("Failed to retrieve the templated policies list") {
        try await $0.acl.templatedPolicies(invocation.queryOptions)
      }
      let names = Lines.block((all.object ?? DynamicObject()).map(\.key))
      format.print(all, names, invocation.console)
      return 0
    }
  }

  static var read: Command {
    Command(
      usage: "Usage: consul acl templated-policy read [options] -name TEMPLATE",
      about: "Shows a templated policy with its variables.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [name.any]
    ) { invocation in
      let format = try ACLFormat(invocation)
      let name = invocation[self.name]
      guard !name.isEmpty else { throw CommandFailure("Missing -name") }
      let template = try await invocation.withClient("Error reading templated policy \(name.goQuoted)") {
        try await $0.acl.templatedPolicy(name, invocation.queryOptions)
      }
      format.print(template, text(template, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }

  private static func text(_ template: Dynamic, showsMeta: Bool) -> String {
    let name = template["TemplateName"]?.string ?? ""
    var lines = ["Name:            \(name)", "Description:     \(template["Description"]?.string ?? "")"]
    let schema = template["Schema"]?.string ?? ""
    if schema.isEmpty {
      lines += ["Input variables: None", "Example usage:", "\tconsul acl token create -templated-policy \(name)"]
    } else {
      lines += [
        "Input variables:", "\tName: String - Required - \(meaning(of: name))", "Example usage:",
        "\tconsul acl token create -templated-policy \(name) -var name:\(name == "builtin/node" ? "node-1" : "api")",
      ]
    }
    guard showsMeta else { return Lines.block(lines) }
    return Lines.block(lines) + (schema.isEmpty ? "" : "Schema:\n\(schema)\n\n")
      + "Raw Template:\n\(template["Template"]?.string ?? "")\n"
  }

  private static func meaning(of template: String) -> String {
    switch template {
    case "builtin/node": "The node name."
    case "builtin/api-gateway": "The api gateway service name."
    case "builtin/service": "The name of the service."
    default: "Replaces {{.Name}} in the rules."
    }
  }

  static var preview: Command {
    Command(
      usage: "Usage: consul acl templated-policy preview [options]",
      about: "Shows the policy generated from a templated policy, with variables from flags or a file.",
      clientFlags: ClientFlags.query, flags: ACLFlags.output + [name.any, file.any, ACLFlags.variable.any]
    ) { invocation in
      let name = invocation[self.name]
      let file = invocation[self.file]
      if name.isEmpty, file.isEmpty {
        throw CommandFailure("Nothing to preview: pass -name or -file")
      }
      if !name.isEmpty, !file.isEmpty {
        throw CommandFailure("Cannot specify both -name and -file")
      }
      let policy: ACLTemplatedPolicy
      if file.isEmpty {
        policy = try ACLFlags.template(named: name, invocation)
      } else {
        let found = try ACLFlags.templates(inFile: file)
        guard found.count == 1 else {
          throw CommandFailure("The file must hold exactly one templated policy for a preview")
        }
        policy = found[0]
      }
      let made = try await invocation.withClient("Failed to generate the templated policy preview") {
        try await $0.acl.preview(policy)
      }
      try ACLFormat(invocation).print(
        ACLFormat.json(made), ACLFormat.text(made, showsMeta: invocation[ACLFormat.meta]), invocation.console)
      return 0
    }
  }
}
