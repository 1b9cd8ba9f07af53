import Model
import ProconsulHTTPServer

/// Reads the namespace and the partition that a request names. Without tenancy, such a request is rejected rather than
/// misinterpreted.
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

  /// The namespace and partition in the query parameters or headers, on an agent with tenancy.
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

  /// - Throws: 400 for an invalid namespace or partition name, including `*`.
  package static func valid(_ scope: Scope) throws(HTTPError) -> Scope {
    if let problem = scope.nameProblem { throw .badRequest(problem) }
    return scope
  }

  /// The namespace and partition that the records in a body specify for themselves.
  ///
  /// - Parameter skipsExpressions: whether to ignore names that contain `${…}`, for a body that is a template.
  /// - Throws: 400 if the records disagree.
  package static func asked(inBody body: Dynamic, skipsExpressions: Bool = false) throws(HTTPError) -> AskedScope {
    var found = AskedScope()
    for element in body.array ?? [] {
      var inner = try asked(inBody: element)
      // Node checks are in the default namespace, regardless of the namespace of the service in the same body.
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

  /// The body members that hold nested records in the same namespace.
  private static let ownParts = [
    "Service", "Check", "Checks", "ServiceChecks", "Connect", "SidecarService", "sidecar_service",
  ]

  /// The body members that hold nested records. Other members, such as `Meta`, may have arbitrary keys.
  private static let parts = [
    "KV", "Node", "Service", "Check", "Checks", "ServiceChecks", "Connect", "SidecarService", "Failover", "Targets",
  ]

  /// Rejects a body that names a namespace or partition other than the default. Decoding the record might ignore these
  /// fields.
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
