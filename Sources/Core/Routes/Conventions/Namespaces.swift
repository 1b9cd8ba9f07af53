package import Model
package import ProconsulHTTPServer

/// Namespaces and partitions are not supported. Requests that name one are rejected rather than misinterpreted.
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
