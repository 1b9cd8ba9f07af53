import ConsulClient
import Model

/// `consul connect proxies`: the proxies that an agent serves, and whether they are up to date.
enum ProxiesCommand {
  private static let filter = Flag.string("filter", "Filter expression for the proxies.")

  static var command: Command {
    Command(
      usage: "Usage: consul connect proxies [options]",
      about: """
        Lists the proxies that get their configuration from the agent, and whether each is up to date.

            $ consul connect proxies -filter 'Service == "web"'

        If a proxy is not up to date, the lines below it give the reasons: parts of its configuration that it has
        closed because it cannot enforce them, resources that Envoy rejected or that could not be generated, and data
        that the agent is still waiting for.
        """,
      clientFlags: ClientFlags.connection, flags: ClientFlags.tenancy + [ReportFormat.flag.any, filter.any]
    ) { invocation in
      let isJSON = try ReportFormat.isJSON(invocation)

      let proxies = try await explaining("Error listing the proxies") {
        try await invocation.acrossNamespaces().client().mesh.connectedProxies(matching: invocation[filter])
      }
      if isJSON {
        invocation.console.out(Dynamic.array(proxies).prettyText)
      } else {
        invocation.console.out(proxies.isEmpty ? "No proxies are connected" : table(proxies))
      }
      return 0
    }
  }

  static func table(_ proxies: [Dynamic]) -> String {
    let rows = proxies.map { proxy in
      let resources = (proxy["Resources"]?.array ?? []).map { "\($0["Count"]?.int ?? 0) \($0["Type"]?.string ?? "")" }
      let program = proxy["BuiltIn"] == true ? "built-in" : proxy["EnvoyVersion"]?.string ?? ""
      let scope = Scope.default.with(namespace: proxy["Namespace"]?.string ?? "")
      return ["ID", "Service"].map { ServiceName(proxy[$0]?.string ?? "", in: scope).label } + [
        proxy["Kind"]?.string ?? "",
        program, state(of: proxy), resources.joined(separator: ", "),
      ]
    }
    let lines = Columns.render([["Proxy", "Service", "Kind", "Envoy", "State", "Resources"]] + rows)
      .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    // The heading, and then each proxy with its problems.
    return Lines.join(lines.prefix(1) + zip(lines.dropFirst(), proxies).flatMap { [$0] + problems(of: $1) })
  }

  private static func state(of proxy: Dynamic) -> String {
    if proxy["Closed"]?.array?.isEmpty == false { return "closed" }
    return problems(of: proxy).isEmpty ? "up to date" : "behind"
  }

  private static func problems(of proxy: Dynamic) -> [String] {
    func texts(_ value: Dynamic?) -> [String] { (value?.array ?? []).compactMap(\.string) }
    let refused = (proxy["Resources"]?.array ?? []).compactMap { resources -> String? in
      let names = texts(resources["Refused"])
      guard !names.isEmpty else { return nil }
      return
        "refused \(resources["Type"]?.string ?? "") \(names.joined(separator: ", ")): \(resources["Refusal"]?.string ?? "")"
    }
    let closed = texts(proxy["Closed"]).map { "closed " + $0 }
    let awaited = texts(proxy["WaitsFor"]).map { "waits for " + $0 }
    return (closed + refused + texts(proxy["Problems"]) + awaited).map { "  ! " + $0 }
  }
}
