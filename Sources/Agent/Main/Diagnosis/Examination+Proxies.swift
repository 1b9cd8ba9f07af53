import Model
import ProconsulProxySpec

extension Examination {
  /// Whether the proxies of the examining agent enforce their configuration; no finding if it has none.
  var proxyFindings: [Finding] {
    if proxies.isEmpty { return [] }
    var findings: [Finding] = []
    let closed = proxies.filter { !$0.closed.isEmpty }
    if let example = closed.first?.closed.first {
      findings.append(
        Finding(
          "proxies", .critical,
          "Parts of \(list(closed.map(\.id))) are closed because they cannot be enforced, such as \(example)",
          remedy: """
            `consul connect proxies` lists all reasons. The closed parts open again once the configuration is \
            corrected.
            """))
    }
    let behind = proxies.filter { proxy in
      let lacksSomething = !proxy.problems.isEmpty || !proxy.waitsFor.isEmpty
      return proxy.closed.isEmpty && (lacksSomething || proxy.resources.contains { !$0.refused.isEmpty })
    }
    if !behind.isEmpty {
      findings.append(
        Finding(
          "proxies", .warning, "Parts of the configuration are not in effect at \(list(behind.map(\.id))).",
          remedy: "`consul connect proxies` shows which parts, and why."))
    }
    return report("proxies", findings, otherwise: "\(proxies.count) connected to this agent, all up to date.")
  }
}
