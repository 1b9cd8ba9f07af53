import Model

/// How names select a namespace and a partition:
///
///     web.service.NAMESPACE.ns[.PARTITION.ap][.DATACENTER.dc].consul
///     web.service.NAMESPACE.DATACENTER.consul
package enum NamespaceLabels: Sendable, Equatable {
  /// Namespaces are disabled.
  case refused
  case understood
  /// `web.service.NAME.consul` names a namespace instead of a datacenter (`dns_config.prefer_namespace`).
  case preferred

  private static let keywords = ["node", "service", "connect", "virtual", "ingress", "api-gateway", "query"]

  /// Removes the labels that name a namespace or a partition.
  ///
  /// - Parameter usual: supplies the namespace or partition if the labels do not name it.
  /// - Returns: nil if the labels name a namespace or partition that cannot exist.
  func takeScope(from labels: inout [String], usual: Scope) -> Scope? {
    if self == .refused { return .default }
    // Parse from the end, because a namespace may have the same name as a keyword.
    var pairs: [String: String] = [:]
    var end = labels.count
    while end >= 2, ["ns", "ap", "dc", "peer", "sg"].contains(labels[end - 1]), pairs[labels[end - 1]] == nil,
      Self.canEnd(labels[..<(end - 2)], before: labels[end - 2])
    {
      pairs[labels[end - 1]] = labels[end - 2]
      if labels[end - 1] == "ns" || labels[end - 1] == "ap" { labels.removeSubrange((end - 2)..<end) }
      end -= 2
    }
    // Resolvers that use QNAME minimisation also query each parent of a name (RFC 9156).
    if end == 1, labels[0] == "ns" || labels[0] == "ap" { labels.removeFirst() }
    let namespace = pairs["ns"] ?? (pairs.isEmpty ? takeUnlabelled(from: &labels) : nil)
    let scope = usual.changed(namespace: namespace ?? "", partition: pairs["ap"] ?? "")
    return scope.nameProblem == nil ? scope : nil
  }

  /// In `web.service.ns.consul`, `ns` is a datacenter.
  private static func canEnd(_ rest: ArraySlice<String>, before name: String) -> Bool {
    !keywords.contains(name) || rest.contains(where: keywords.contains)
  }

  private func takeUnlabelled(from labels: inout [String]) -> String? {
    if labels.last == "port" || labels.prefix(2).contains("addr") { return nil }
    guard let keyword = labels.lastIndex(where: { Self.keywords.contains($0) || $0.hasPrefix("_") }) else {
      return labels.count == 2 && labels[0] != "port" ? labels.removeFirst() : nil
    }
    if labels[keyword] == "node" || labels[keyword] == "query" { return nil }
    let start = labels[(keyword + 1)...].firstIndex(of: "port").map { $0 + 1 } ?? keyword + 1
    let count = labels.count - start
    return count == 2 || (count == 1 && self == .preferred) ? labels.remove(at: start) : nil
  }
}
