import Model

/// The filters of one chain of a listener, and the requests' own where it understands HTTP.
struct FilterChain {
  /// In the order in which connections pass them; the last one forwards.
  var filters: [Dynamic]

  var isHTTP: Bool { manager != nil }

  /// Which filter understands HTTP.
  var manager: Int? {
    filters.firstIndex {
      $0["typedConfig"]?["@type"]?.string?.hasSuffix(".http_connection_manager.v3.HttpConnectionManager") == true
    }
  }

  /// The settings of the filter that forwards: what understands HTTP, or else what forwards bytes.
  var forwarding: Dynamic {
    get { (manager ?? filters.indices.last).flatMap { filters[$0]["typedConfig"] } ?? [:] }
    set {
      guard let place = manager ?? filters.indices.last else { return }
      filters[place].set("typedConfig", newValue)
    }
  }

  /// Adds a filter for requests, or where there are none for connections.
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

/// Where a filter goes among others (`InsertOptions`).
struct FilterPlace {
  var location = ""
  /// Which filter the location refers to; "" for the one that forwards.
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
    throw ExtensionError("there is no filter \(name.goQuoted) to put it beside")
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

extension Dynamic {
  /// Gives a field of a message a value; nil takes it away.
  mutating func set(_ field: String, _ value: Dynamic?) {
    var members = object ?? DynamicObject()
    members[field] = value
    self = .object(members)
  }
}
