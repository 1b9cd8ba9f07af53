import ConsulClient
import Model

extension ServiceName {
  /// `PARTITION/NAMESPACE/NAME`, whose meaning does not depend on any flag, variable or token. Only agents with
  /// tenancy accept this form.
  var fullLabel: String { "\(partition)/\(namespace)/\(name)" }
}

// Commands print services as `[[PARTITION/]NAMESPACE/]NAME`, so they also accept that form.
extension Invocation {
  /// Splits a label into the service name and a copy of this invocation that acts in the label's namespace and
  /// partition.
  ///
  /// A slash is part of the name if the agent has no tenancy, or if the command's namespace has a service of that name.
  ///
  /// - Throws: if the label names a namespace or partition that does not exist.
  func placing(service label: String, _ check: ScopeCheck = .refuses) async throws -> (
    name: String, invocation: Invocation
  ) {
    var parts = label.split(separator: "/", maxSplits: 2).map(String.init)
    guard parts.count > 1, let name = parts.popLast(), try await hasTenancy(),
      try await quietClient().send(APIRequest("GET", "/v1/catalog/services")).listsService(label) == false
    else { return (label, self) }
    var placed = self
    placed.fileScope.namespace = parts.popLast()?.folded
    if let partition = parts.popLast() { placed.fileScope.partition = partition.folded }
    try await placed.checkScope(check)
    return (name, placed)
  }

  /// Like `placing(service:)`, for a command that takes only one service. A scope flag can then only refer to that
  /// service.
  ///
  /// - Throws: also if the label contradicts a flag.
  func placing(onlyService label: String, _ check: ScopeCheck = .refuses) async throws -> (
    name: String, invocation: Invocation
  ) {
    let placed = try await placing(service: label, check)
    for (flag, path) in [(ClientFlags.namespace, \NamedScope.namespace), (ClientFlags.partition, \.partition)] {
      guard self[flag] != nil, let given = namedScope[keyPath: path], given != "*",
        given != placed.invocation.namedScope[keyPath: path]
      else { continue }
      throw CommandFailure("\(label.goQuoted) is not in the \(flag.name) \(given.goQuoted): remove -\(flag.name)")
    }
    return placed
  }
}

extension APIResponse {
  fileprivate func listsService(_ name: String) -> Bool { status == 200 && (try? json())?[name] != nil }
}
