import ConsulClient
import Model

extension ACLCommands {
  private static let explainAccessor = Flag.string(
    "accessor-id",
    "Accessor id of the token to examine, or anonymous. Defaults to the token that this command runs with.")
  private static let explainRequest = Flag.string(
    "request", "HTTP request to check instead of a permission, such as \"PUT /v1/kv/app/port\".")

  /// `consul acl explain`: which rule decides about a permission.
  static var explain: Command {
    Command(
      usage: "Usage: consul acl explain [options] [RESOURCE ACCESS [NAME]]",
      about: """
        Explains why a token has or lacks a permission. The output shows the decision, the policy and rule that decide
        it, and the smallest rule that would reverse it.

            $ consul acl explain -accessor-id 986193 key write app/port
            $ consul acl explain 'key:write on "app/port"'
            $ consul acl explain -request "PUT /v1/kv/app/port"

        The exit code is 0 if the permission is granted, and 2 if it is denied.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [ACLFormat.flag.any, explainAccessor.any, explainRequest.any]
    ) { invocation in
      let format = try ACLFormat(invocation)
      let words = rightWords(invocation.arguments)
      let request = invocation[explainRequest]
      guard request.isEmpty ? (2...3).contains(words.count) : words.isEmpty else {
        throw CommandFailure("Pass either -request, or a resource and an access level", showsHelp: true)
      }
      var body = DynamicObject()
      if !invocation[explainAccessor].isEmpty {
        body["AccessorID"] = .string(try await ACLLookup.accessor(invocation[explainAccessor], invocation))
      }
      if request.isEmpty {
        body["Resource"] = .string(words[0])
        body["Access"] = .string(words[1])
        body["Segment"] = .string(words.count > 2 ? words[2] : "")
      } else {
        body["Request"] = .string(request)
      }
      let question = APIRequest("POST", "/v1/acl/explain", body: Array(Dynamic.object(body).json.utf8))
      let response = try await invocation.perform(question, "Failed to explain")
      format.print(response, text(response), invocation.console)
      return response["Allow"]?.bool == true ? 0 : 2
    }
  }

  /// Resource, access and name, also from the spelling of this command's output and of denials: `key:write on "app/port"`.
  static func rightWords(_ arguments: [String]) -> [String] {
    guard arguments.first?.contains(":") == true,
      let match = arguments.joined(separator: " ").wholeMatch(of: #/'?(\w+):(\w+)'?(?: +(?:on +)?(.*))?/#)
    else { return arguments }
    let name = String(match.3 ?? "")
    let unquoted = name.hasPrefix("\"") ? (try? Dynamic(json: Array(name.utf8)))?.string : nil
    return [String(match.1), String(match.2), unquoted ?? name]
  }

  private static func text(_ response: Dynamic) -> String {
    func text(_ value: Dynamic, _ name: String) -> String { value[name]?.string ?? "" }
    var lines = ["Token:     \(text(response, "AccessorID"))"]
    if let namespace = response["Namespace"]?.string { lines.append("Namespace: \(namespace)") }
    for check in response["Checks"]?.array ?? [] {
      let name = text(check, "Segment")
      lines += [
        "",
        "Right:     \(text(check, "Resource")):\(text(check, "Access"))"
          + (name.isEmpty ? "" : " on \(name.goQuoted)"),
        "Decision:  \(check["Allow"]?.bool == true ? "allowed" : "denied")",
      ]
      if text(check, "DecidedBy") == "rule" {
        let rule = "\(text(check, "Rule")) \(text(check, "RuleSegment").goQuoted) \(text(check, "RulePolicy"))"
        let place = "line \(check["Line"]?.int ?? 0) of policy \(text(check, "PolicyName").goQuoted)"
        lines.append("Because:   \(rule), \(place)")
      } else {
        lines.append("Because:   no rule matches; default_policy is \(text(response, "DefaultPolicy"))")
      }
      lines.append("To change: \(text(check, "Remedy"))")
    }
    return Lines.join(lines)
  }
}
