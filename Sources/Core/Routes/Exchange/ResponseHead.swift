import ProconsulHTTPServer

/// Query metadata, sent in the `X-Consul-…` headers.
package struct QueryMeta: Equatable {
  package enum Consistency: Equatable { case leader, consistent, stale }

  /// Never 0: clients would take it as "do not wait".
  package var index: UInt64 = 1
  /// Milliseconds.
  package var lastContact: UInt64 = 0
  package var knownLeader = false
  /// The consistency mode, for endpoints that report it.
  package var consistency: Consistency?
  /// Whether the result came from the streaming backend.
  package var isStreamed = false
  /// See `Answer.lastGoodAge`.
  package var lastGoodAge: UInt64?

  package init() {}
}

/// The status of a response, and the headers that the API gives it.
package struct ResponseHead {
  package enum ContentType: Equatable {
    case none, json, text, plain, html
    case other(String)
  }

  package var status = HTTPStatus.ok
  package var contentType = ContentType.json
  package var meta: QueryMeta?
  /// Whether a list leaves out what the token may not see.
  package var isFiltered = false
  /// Headers that only this response has.
  package var headers: [(name: String, value: String)] = []
  /// Whether to add the headers common to all API responses.
  package var isFromAPI = true
  /// Whether the configured headers are added.
  package var hasConfiguredHeaders = true

  package init(_ status: HTTPStatus = .ok, _ contentType: ContentType = .json, meta: QueryMeta? = nil) {
    self.status = status
    self.contentType = contentType
    self.meta = meta
  }

  package func write(to out: inout HeadWriter, _ settings: SharedHTTPSettings, isCompressed: Bool = false) {
    switch contentType {
    case .none: break
    case .json: out.write("Content-Type: application/json\r\n")
    case .text: out.write("Content-Type: text/plain; charset=utf-8\r\n")
    case .plain: out.write("Content-Type: text/plain\r\n")
    case .html: out.write("Content-Type: text/html; charset=utf-8\r\n")
    case .other(let name): out.write("Content-Type", name)
    }
    if isFromAPI {
      out.write("Vary: Accept-Encoding\r\nX-Consul-Default-Acl-Policy: ")
      out.write(text: settings.defaultPolicy)
      out.write("\r\n")
      if settings.translatesWANAddresses { out.write("X-Consul-Translate-Addresses: true\r\n") }
    }
    if let meta { Self.write(meta, to: &out) }
    if isFiltered { out.write("X-Consul-Results-Filtered-By-Acls: true\r\n") }
    if isCompressed { out.write("Content-Encoding: gzip\r\n") }
    if hasConfiguredHeaders {
      for header in settings.responseHeaders { out.write(header.name, header.value) }
    }
    for header in headers { out.write(header.name, header.value) }
  }

  private static func write(_ meta: QueryMeta, to out: inout HeadWriter) {
    out.write("X-Consul-Index: ")
    out.write(decimal: max(meta.index, 1))
    out.write("\r\nX-Consul-Knownleader: ")
    out.write(meta.knownLeader ? "true" : "false")
    out.write("\r\nX-Consul-Lastcontact: ")
    out.write(decimal: meta.lastContact)
    out.write("\r\nX-Consul-Query-Backend: ")
    out.write(meta.isStreamed ? "streaming\r\n" : "blocking-query\r\n")
    if let age = meta.lastGoodAge { out.write("X-Consul-Last-Good-Age", String(age)) }
    switch meta.consistency {
    case nil: break
    case .leader: out.write("X-Consul-Effective-Consistency: leader\r\n")
    case .consistent: out.write("X-Consul-Effective-Consistency: consistent\r\n")
    case .stale: out.write("X-Consul-Effective-Consistency: stale\r\n")
    }
  }
}
