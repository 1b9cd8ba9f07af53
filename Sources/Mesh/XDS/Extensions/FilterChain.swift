import Model

/// The network filters of a listener's chain, and its HTTP filters if it has any.
struct FilterChain {
  /// In order; the last one is the terminal filter.
  var filters: [Dynamic]

  var isHTTP: Bool { manager != nil }

  /// The index of the HTTP connection manager.
  var manager: Int? {
    filters.firstIndex {
      $0["typedConfig"]?["@type"]?.string?.hasSuffix(".http_connection_manager.v3.HttpConnectionManager") == true
    }
  }

  /// The configuration of the terminal filter: the HTTP connection manager or the TCP proxy.
  var forwarding: Dynamic {
    get { (manager ?? filters.indices.last).flatMap { filters[$0]["typedConfig"] } ?? [:] }
    set {
      guard let place = manager ?? filters.indices.last else { return }
      filters[place].set("typedConfig", newValue)
    }
  }

  /// Adds an HTTP filter or, on a TCP chain, a network filter.
  mutating func insert(_ filter: Dynamic, _ place: FilterPlace = FilterPlace()) throws(ExtensionError) {
    guard isHTTP else {
      filters.insert(filter, at: try place.index(in: filters, last: "envoy.filters.network.tcp_proxy"))
      return
    }
    var requests = forwarding["httpFilters"]?.array ?? []
    requests.insert(filter, at: try place.index(in: requests, last: "envoy.filters.http.router"))
    forwarding.set("httpFilters", .array(requests))
  }
}

/// The position at which to insert a filter (`InsertOptions`).
struct FilterPlace {
  var location = ""
  /// The filter that the location is relative to; "" for the terminal filter.
  var filter = ""

  fileprivate func index(in filters: [Dynamic], last: String) throws(ExtensionError) -> Int {
    let name = filter.isEmpty ? last : filter
    let first = filters.firstIndex { $0["name"]?.string == name }
    let final = filters.lastIndex { $0["name"]?.string == name }
    switch location {
    case "First": return 0
    case "BeforeLast": return max(filters.count - 1, 0)
    case "", "BeforeFirstMatch": if let first { return first }
    case "AfterFirstMatch": if let first { return first + 1 }
    case "BeforeLastMatch": if let final { return final }
    case "AfterLastMatch": if let final { return final + 1 }
    default: throw ExtensionError("unknown Location \(location.goQuoted)")
    }
    throw ExtensionError("there is no filter \(name.goQuoted) to insert next to")
  }
}

extension EnvoyMessage {
  /// Changes the filters of all chains of a listener.
  mutating func changeChains(
    _ change: (inout FilterChain) throws(ExtensionError) -> Void
  ) throws(ExtensionError) {
    var chains = message["filterChains"]?.array ?? []
    for index in chains.indices { try Self.change(&chains[index], change) }
    if !chains.isEmpty { message.set("filterChains", .array(chains)) }
    if var chain = message["defaultFilterChain"], chain != .null {
      try Self.change(&chain, change)
      message.set("defaultFilterChain", chain)
    }
  }

  private static func change(
    _ chain: inout Dynamic, _ change: (inout FilterChain) throws(ExtensionError) -> Void
  ) throws(ExtensionError) {
    var filters = FilterChain(filters: chain["filters"]?.array ?? [])
    try change(&filters)
    chain.set("filters", .array(filters.filters))
  }
}
