import ProconsulHTTPServer

/// Namespaces and partitions do not exist here; requests that name one are refused rather than misunderstood.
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
        return .badRequest("Invalid header: \"\(kind.shown)\" - \(kind.plural) are a Consul Enterprise feature")
      }
      if !query.isEmpty, let value = query[kind.parameter], !value.isEmpty {
        return .badRequest(
          "Invalid query parameter: \"\(kind.parameter)\" - \(kind.plural) are a Consul Enterprise feature")
      }
    }
    return nil
  }
}
