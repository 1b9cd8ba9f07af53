import Model
import ProconsulKernel

extension QueryOptions {
  /// Parses the common parameters: datacenter, consistency and blocking. The gate does this before the handler runs, so
  /// that a malformed request has no effect.
  ///
  /// - Parameter allowsDiscoveryStale: whether `discovery_max_stale` applies to the endpoint.
  /// - Throws: 400 for invalid values and conflicting parameters.
  package init(
    _ query: QueryParameters, cacheControl: String?, allowsDiscoveryStale: Bool, _ settings: SharedHTTPSettings
  ) throws(HTTPError) {
    // The gate chooses the namespace once it has the body and the token.
    self.init(in: .default)
    maxTime = min(settings.defaultQueryTime, settings.maxQueryTime)
    let discoveryMaxStale = allowsDiscoveryStale ? settings.discoveryMaxStale : .zero
    acceptsLastGood = allowsDiscoveryStale && !query.has("leader")
    if query.isEmpty, cacheControl == nil, discoveryMaxStale <= .zero { return }
    // The short name is the older one.
    datacenter = query["datacenter"] ?? ""
    if datacenter.isEmpty { datacenter = query["dc"] ?? "" }
    try readConsistency(query, settings)
    if discoveryMaxStale > .zero, consistency == .leaseBased, !query.has("leader") {
      consistency = .stale
      maxStale = discoveryMaxStale
    }
    let freshness = try CacheFreshness(cacheControl: cacheControl)
    if settings.usesCache, query.has("cached") { cache = freshness }
    try readWaiting(query, settings)
  }

  private mutating func readConsistency(_ query: QueryParameters, _ settings: SharedHTTPSettings) throws(HTTPError) {
    var stale = query.has("stale")
    if let text = query["max_stale"], !text.isEmpty {
      guard let limit = GoDuration(text) else {
        throw .badRequest("?max_stale \"\(text)\" is not a duration; use a value such as 10s")
      }
      maxStale = limit
      if limit > .zero { stale = true }
    }
    let consistent = query.has("consistent")
    if stale, consistent {
      throw .badRequest("A read cannot be both ?stale and ?consistent; remove one of them")
    }
    if consistent, settings.usesCache, query.has("cached") {
      throw .badRequest("A read cannot be both ?cached and ?consistent; remove one of them")
    }
    if stale {
      consistency = .stale
    } else {
      consistency = consistent ? .consistent : .leaseBased
    }
  }

  private mutating func readWaiting(_ query: QueryParameters, _ settings: SharedHTTPSettings) throws(HTTPError) {
    if let text = query["index"], !text.isEmpty {
      guard text.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let index = UInt64(text) else {
        throw .badRequest("?index is not an unsigned integer; pass the X-Consul-Index of the previous response")
      }
      minIndex = index
    }
    if let text = query["wait"], !text.isEmpty {
      guard let wait = GoDuration(text), wait >= .zero else {
        throw .badRequest("?wait is not a valid duration; use a value such as 30s or 5m")
      }
      // Zero also means the default.
      if wait > .zero { maxTime = min(wait, settings.maxQueryTime) }
    }
  }
}

extension Request {
  /// The query options, including the token.
  ///
  /// - Parameter acceptingLastGood: true for a non-discovery route whose default-mode reads continue during an outage.
  package func readOptions(_ exchange: Exchange, acceptingLastGood: Bool = false) -> QueryOptions {
    var options = options
    if acceptingLastGood { options.acceptsLastGood = !query.has("leader") }
    options.token = exchange.token
    return options
  }

  /// The datacenter that a request is about; "" means the agent's own.
  package var datacenter: String { options.datacenter }

  /// The peer whose exported services the request reads; "" for the local catalog.
  package var peer: String { query["peer"] ?? "" }

  /// Whether to merge config entries into proxies and gateways.
  package var mergesConfiguration: Bool { query.has("merge-central-config") }

  /// An unsigned integer parameter; nil if it is absent.
  package func unsignedParameter(_ name: String) throws(HTTPError) -> UInt64? {
    guard let text = query[name] else { return nil }
    guard !text.isEmpty, text.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
      throw .mistake("?\(name) \"\(text)\" is not an unsigned integer; use digits only")
    }
    guard let value = UInt64(text) else {
      throw .mistake("?\(name) \"\(text)\" is too large; it must fit in 64 bits")
    }
    return value
  }

  /// The `name:value` pairs of all `node-meta` parameters.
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
  /// Parses a request's `Cache-Control` header (RFC 9111 section 5.2.1). Unknown directives are ignored.
  ///
  /// - Throws: 400 for an invalid number.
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
      throw .badRequest("Cache-Control has an invalid number; give max-age and stale-if-error in whole seconds")
    }
    return UInt64(seconds)
  }
}
