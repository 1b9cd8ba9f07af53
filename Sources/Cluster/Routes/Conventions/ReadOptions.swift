import Model
import ProconsulKernel

extension QueryOptions {
  /// What the parameters say that all requests share: datacenter, consistency, waiting. The gate reads them before any endpoint
  /// runs, so that a request which is malformed changes nothing.
  ///
  /// - Parameter mayBeOld: whether the endpoint is one of those that `discovery_max_stale` is about.
  /// - Throws: 400 for a value that is none, and for wishes that exclude each other.
  package init(
    _ query: QueryParameters, cacheControl: String?, mayBeOld: Bool, _ settings: HTTPSettings
  ) throws(HTTPError) {
    self.init()
    maxTime = min(settings.defaultQueryTime, settings.maxQueryTime)
    let discoveryMaxStale = mayBeOld ? settings.discoveryMaxStale : .zero
    if query.isEmpty, cacheControl == nil, discoveryMaxStale <= .zero { return }
    // The short name is the older one.
    datacenter = ["datacenter", "dc"].lazy.compactMap { query[$0] }.first { !$0.isEmpty } ?? ""
    try readConsistency(query, settings)
    if discoveryMaxStale > .zero, consistency == .leaseBased, !query.has("leader") {
      consistency = .stale
      maxStale = discoveryMaxStale
    }
    let freshness = try CacheFreshness(cacheControl: cacheControl)
    if settings.usesCache, query.has("cached") { cache = freshness }
    try readWaiting(query, settings)
  }

  private mutating func readConsistency(_ query: QueryParameters, _ settings: HTTPSettings) throws(HTTPError) {
    var stale = query.has("stale")
    if let text = query["max_stale"], !text.isEmpty {
      guard let limit = GoDuration(text) else { throw .badRequest("Invalid max_stale value \"\(text)\"") }
      maxStale = limit
      if limit > .zero { stale = true }
    }
    let consistent = query.has("consistent")
    if stale, consistent {
      throw .badRequest("Cannot specify ?stale with ?consistent, conflicting semantics.")
    }
    if consistent, settings.usesCache, query.has("cached") {
      throw .badRequest("Cannot specify ?cached with ?consistent, conflicting semantics.")
    }
    consistency = stale ? .stale : consistent ? .consistent : .leaseBased
  }

  private mutating func readWaiting(_ query: QueryParameters, _ settings: HTTPSettings) throws(HTTPError) {
    if let text = query["index"], !text.isEmpty {
      guard text.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let index = UInt64(text) else {
        throw .badRequest("Invalid index")
      }
      minIndex = index
    }
    if let text = query["wait"], !text.isEmpty {
      guard let wait = GoDuration(text), wait >= .zero else { throw .badRequest("Invalid wait time") }
      // No time at all means the default, too.
      if wait > .zero { maxTime = min(wait, settings.maxQueryTime) }
    }
  }
}

extension Request {
  /// How a read wants to be answered.
  package func readOptions(_ exchange: Exchange) -> QueryOptions {
    var options = options
    options.token = exchange.token
    return options
  }

  /// The datacenter that a request is about; "" means the agent's own.
  package var datacenter: String { options.datacenter }

  /// Whether proxies and gateways are to be shown with what config entries add to them.
  package var mergesConfiguration: Bool { query.has("merge-central-config") }

  /// The number in a parameter that writes take; nil when the request does not have it.
  ///
  /// - Throws: in the words of Go's `strconv.ParseUint`, with the status that Consul gives it.
  package func unsignedParameter(_ name: String) throws(HTTPError) -> UInt64? {
    guard let text = query[name] else { return nil }
    guard !text.isEmpty, text.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
      throw .server("strconv.ParseUint: parsing \"\(text)\": invalid syntax")
    }
    guard let value = UInt64(text) else {
      throw .server("strconv.ParseUint: parsing \"\(text)\": value out of range")
    }
    return value
  }

  /// Pairs `name:value` of repeated parameters.
  package var nodeMeta: StringMap {
    var meta = StringMap()
    if query.isEmpty { return meta }
    for pair in query.all("node-meta") {
      let parts = pair.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      meta[String(parts.first ?? "")] = parts.count > 1 ? String(parts[1]) : ""
    }
    return meta
  }
}

extension CacheFreshness {
  /// What the `Cache-Control` header of a request says (RFC 9111 section 5.2.1); directives that mean nothing here are
  /// ignored.
  ///
  /// - Throws: 400 for a number that is none.
  package init(cacheControl value: String?) throws(HTTPError) {
    self.init()
    guard let value, !value.isEmpty else { return }
    for part in value.split(separator: ",") {
      let directive = part.drop { $0 == " " }
      let pieces = directive.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      switch pieces.first?.lowercased() {
      case "must-revalidate": mustRevalidate = true
      case "max-age": maxAge = try Self.seconds(pieces)
      case "stale-if-error": staleIfError = try Self.seconds(pieces)
      default: break
      }
    }
  }

  private static func seconds(_ pieces: [Substring]) throws(HTTPError) -> UInt64 {
    guard pieces.count == 2, let seconds = Int(pieces[1].filter({ $0 != " " })), seconds >= 0 else {
      throw .badRequest("Invalid Cache-Control header.")
    }
    return UInt64(seconds)
  }
}
