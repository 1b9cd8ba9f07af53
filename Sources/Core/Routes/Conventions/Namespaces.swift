package import Model
package import ProconsulHTTPServer

/// Reads the namespace that a request names. What cannot be honoured is refused rather than misinterpreted: any namespace while
/// they are disabled, and any partition but the default.
package enum Namespaces {
  private static let kinds: [(parameter: String, header: StaticString, shown: String, plural: String)] = [
    ("ns", "x-consul-namespace", "X-Consul-Namespace", "Namespaces"),
    ("partition", "x-consul-partition", "X-Consul-Partition", "Partitions"),
  ]

  package static func refusal(_ query: QueryParameters, _ head: RequestHead, _ memory: UnsafeRawBufferPointer)
    -> HTTPError?
  {
    for kind in kinds {
      if let span = head.header(kind.header, in: memory), span.count > 0 {
        return .badRequest("\(kind.plural) are not supported; remove the \(kind.shown) header")
      }
      if !query.isEmpty, let value = query[kind.parameter], !value.isEmpty {
        return .badRequest(
          "\(kind.plural) are not supported; remove ?\(kind.parameter)")
      }
    }
    return nil
  }

  /// The namespace in the parameters or headers, on an agent with namespaces; nil if there is none.
  package static func asked(_ query: QueryParameters, _ head: RequestHead, _ memory: UnsafeRawBufferPointer)
    throws(HTTPError) -> Scope?
  {
    let names = kinds.map { kind in
      [query[kind.parameter], head.header(kind.header, in: memory)?.text(in: memory)].compactMap(\.self).first {
        !$0.isEmpty
      }
    }
    try check(partition: names[1] ?? "")
    guard let name = names[0] else { return nil }
    return name == "*" ? .allNamespaces : try scope(named: name)
  }

  package static func scope(named name: String) throws(HTTPError) -> Scope {
    let scope = Scope(namespace: name)
    if let problem = scope.nameProblem { throw .badRequest(problem) }
    return scope
  }

  package static func check(partition name: String) throws(HTTPError) {
    if !name.isEmpty, !name.isSameName(as: Scope.defaultName) {
      throw .badRequest("Partitions are not supported; use \"default\", or name none")
    }
  }

  /// The namespace that the records in a body name as their own; nil if they name none.
  ///
  /// - Throws: 400 if they name several.
  package static func asked(inBody body: Dynamic) throws(HTTPError) -> Scope? {
    var found: Set<Scope> = []
    // The checks of a node are in the default namespace, whichever the service beside them is in.
    for element in body.array ?? [] where element["ServiceID"]?.string != "" {
      if let scope = try asked(inBody: element) { found.insert(scope) }
    }
    for (name, value) in body.object ?? DynamicObject() {
      if name.isSameName(as: "Partition") { try check(partition: value.string ?? "") }
      if name.isSameName(as: "Namespace"), let text = value.string, !text.isEmpty {
        found.insert(text == "*" ? .allNamespaces : try scope(named: text))
      }
      if ownParts.contains(where: { name.isSameName(as: $0) }), let scope = try asked(inBody: value) {
        found.insert(scope)
      }
    }
    guard found.count <= 1 else {
      throw .badRequest(
        "The body names the namespaces \(found.sorted().map(\.namespace).joined(separator: " and ")); write to one at a time"
      )
    }
    return found.first
  }

  /// The members of bodies that hold records of the same namespace.
  private static let ownParts = [
    "Service", "Check", "Checks", "ServiceChecks", "Connect", "SidecarService", "sidecar_service",
  ]

  /// The members of bodies that hold records. Others, such as `Meta`, may have any keys.
  private static let parts = [
    "KV", "Node", "Service", "Check", "Checks", "ServiceChecks", "Connect", "SidecarService", "Failover", "Targets",
  ]

  /// Refuses a body that names another namespace or partition than the default, which its record might not notice.
  package static func check(body: Dynamic) throws(HTTPError) {
    for element in body.array ?? [] { try check(body: element) }
    for (name, value) in body.object ?? DynamicObject() {
      if parts.contains(where: { name.isSameName(as: $0) }) { try check(body: value) }
      guard let text = value.string, !text.isEmpty, text != "default",
        let kind = ["Namespace", "Partition"].first(where: { name.isSameName(as: $0) })
      else { continue }
      throw .badRequest("\(kind)s are not supported; remove \(name) from the body")
    }
  }
}
