import Model
import ProconsulHTTPServer

/// Reads the namespace and the partition that a request names. Without tenancy, both are refused rather than misinterpreted.
package enum Namespaces {
  private static let namespaceHeader: StaticString = "x-consul-namespace"
  private static let partitionHeader: StaticString = "x-consul-partition"
  private static let kinds: [(parameter: String, header: StaticString, shown: String, plural: String)] = [
    ("ns", namespaceHeader, "X-Consul-Namespace", "Namespaces"),
    ("partition", partitionHeader, "X-Consul-Partition", "Partitions"),
  ]

  package static func refusal(
    _ query: QueryParameters, _ head: RequestHead, _ memory: UnsafeRawBufferPointer, acceptsDefault: Bool
  )
    -> HTTPError?
  {
    let hasHeader = head.header(namespaceHeader, in: memory) != nil || head.header(partitionHeader, in: memory) != nil
    guard hasHeader || query.has("ns") || query.has("partition") else { return nil }
    for kind in kinds {
      if let span = head.header(kind.header, in: memory), span.count > 0,
        !acceptsDefault || span.text(in: memory) != Scope.defaultName
      {
        return .badRequest("\(kind.plural) are not supported; remove the \(kind.shown) header")
      }
      if !query.isEmpty, let value = query[kind.parameter], !value.isEmpty,
        !acceptsDefault || value != Scope.defaultName
      {
        return .badRequest(
          "\(kind.plural) are not supported; remove ?\(kind.parameter)")
      }
    }
    return nil
  }

  /// What the parameters or headers name, on an agent with tenancy.
  package static func asked(_ query: QueryParameters, _ head: RequestHead, _ memory: UnsafeRawBufferPointer)
    throws(HTTPError) -> AskedScope
  {
    let names = kinds.map { kind in
      [query[kind.parameter], head.header(kind.header, in: memory)?.text(in: memory)].compactMap(\.self).first {
        !$0.isEmpty
      }
    }
    return try AskedScope(namespace: names[0], partition: names[1])
  }

  /// - Throws: 400 for a name that no namespace or partition can have, also for `*`.
  package static func valid(_ scope: Scope) throws(HTTPError) -> Scope {
    if let problem = scope.nameProblem { throw .badRequest(problem) }
    return scope
  }

  /// What the records in a body name as their own.
  ///
  /// - Parameter skipsExpressions: whether a name with `${…}` is left to the template that the body is.
  /// - Throws: 400 if they disagree.
  package static func asked(inBody body: Dynamic, skipsExpressions: Bool = false) throws(HTTPError) -> AskedScope {
    var found = AskedScope()
    for element in body.array ?? [] {
      var inner = try asked(inBody: element)
      // The checks of a node are in the default namespace, whichever the service beside them is in.
      if element["ServiceID"]?.string == "" { inner.namespace = nil }
      try found.add(inner)
    }
    for (name, value) in body.object ?? DynamicObject() {
      if ownParts.contains(where: { name.isSameName(as: $0) }) {
        try found.add(asked(inBody: value, skipsExpressions: skipsExpressions))
      }
      guard let text = value.string, !text.isEmpty, !(skipsExpressions && text.contains("${")) else { continue }
      if name.isSameName(as: "Namespace") { try found.add(AskedScope(namespace: text)) }
      if name.isSameName(as: "Partition") { try found.add(AskedScope(partition: text)) }
    }
    return found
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
