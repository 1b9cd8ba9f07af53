import ProconsulHTTPServer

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
}
