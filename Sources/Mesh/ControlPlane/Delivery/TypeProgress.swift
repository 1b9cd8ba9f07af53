import ProconsulXDS

/// Names of resources and their versions.
typealias ResourceVersions = [String: String]

/// What an Envoy has of one type of resources, and what it is to have.
struct TypeProgress: Sendable {
  /// A response that Envoy has not answered yet.
  struct Flight: Sendable {
    var nonce: String
    /// What Envoy had before, for each resource that was sent; nil for nothing.
    var before: [String: String?]
  }

  /// The version of what does not exist, once Envoy knows that.
  static let absent = ""
  /// Envoy refused several resources together, and may have taken some of them.
  private static let uncertain = "?"

  /// Whether Envoy has to be told to give up even what it asks for by name.
  private let isWithdrawn: Bool
  private(set) var isAsked = false
  private var isWildcard = false
  /// Whether Envoy has got a response: it waits for the first one, even where there is nothing to tell.
  private var hasResponded = false
  private(set) var names: Set<String> = []
  private(set) var wanted: ResourceVersions = [:]
  /// What Envoy has or gets with the response on its way.
  private(set) var known: ResourceVersions = [:]
  /// The versions that Envoy does not take. They are not sent again before `retry`.
  private(set) var refused: ResourceVersions = [:]
  /// The resources of a refused response: each is sent alone, to find the one that is meant.
  private var suspects: Set<String> = []
  private(set) var flight: Flight?

  init(isWithdrawn: Bool = false) { self.isWithdrawn = isWithdrawn }

  private func covers(_ name: String) -> Bool { isWildcard || names.contains(name) }

  /// Whether there is nothing to send and nothing on its way.
  var isSettled: Bool { flight == nil && !hasChanges }

  /// Whether Envoy lacks something that it asked for.
  var isWaiting: Bool {
    if let flight, flight.before.values.contains(nil) { return true }
    return wanted.contains { known[$0.key] == nil && isChanged($0.key, $0.value) }
  }

  var hasChanges: Bool { wanted.contains { isChanged($0.key, $0.value) } }

  private func isChanged(_ name: String, _ version: String) -> Bool {
    known[name] != version && refused[name] != version && covers(name)
  }

  /// What is to be sent next, sorted.
  private var changes: [String] {
    let changed = wanted.filter { isChanged($0.key, $0.value) }.map(\.key).sorted()
    return changed.first { suspects.contains($0) }.map { [$0] } ?? changed
  }

  /// What Envoy has and is not to have any more. Of what it asks for by name, it gives up itself what it does not need.
  var leftovers: [String] {
    guard isWildcard || isWithdrawn else { return [] }
    return known.filter { $0.value != Self.absent && wanted[$0.key] == nil }.map(\.key).sorted()
  }

  /// What Envoy waits for in vain.
  private var missing: [String] { names.filter { known[$0] == nil && wanted[$0] == nil }.sorted() }

  // MARK: Changes

  mutating func want(_ versions: ResourceVersions) {
    for (name, version) in wanted where versions[name] != version {
      refused[name] = nil
      suspects.remove(name)
    }
    wanted = versions
  }

  /// Takes in what Envoy asks for, or no longer.
  ///
  /// - Parameter listsAll: whether a first request without names asks for everything, as it does for clusters and listeners.
  mutating func subscribe(_ request: DeltaDiscoveryRequest, listsAll: Bool) {
    if !isAsked, request.subscribe.isEmpty, listsAll { isWildcard = true }
    isAsked = true
    for name in request.unsubscribe {
      if name == "*" {
        isWildcard = false
        known = known.filter { names.contains($0.key) }
      } else {
        names.remove(name)
        known[name] = nil
      }
    }
    for name in request.subscribe {
      if name == "*" {
        isWildcard = true
      } else {
        names.insert(name)
        // Who asks again has lost what it had.
        known[name] = nil
      }
    }
    for entry in request.initialVersions {
      known[entry.key] = entry.value
      hasResponded = true
    }
  }

  /// Envoy has answered the response on its way.
  mutating func answered(isRefused: Bool) {
    guard let flight else { return }
    self.flight = nil
    guard isRefused else { return suspects.subtract(flight.before.keys) }
    for (name, before) in flight.before {
      guard let version = known[name] else { continue }
      if flight.before.count == 1 {
        known[name] = before
      } else {
        known[name] = before == nil && !isWildcard ? nil : Self.uncertain
      }
      guard wanted[name] == version else { continue }
      if flight.before.count == 1 {
        refused[name] = version
        suspects.remove(name)
      } else {
        suspects.insert(name)
      }
    }
  }

  /// What was refused is sent once more, each resource alone.
  mutating func retry() {
    suspects.formUnion(refused.keys)
    refused = [:]
  }

  /// Envoy has forgotten a resource.
  mutating func forget(_ name: String) { known[name] = nil }

  /// What to send now; nil for nothing, or while a response is on its way.
  mutating func next(nonce: String, removesLeftovers: Bool) -> (resources: [String], removed: [String])? {
    guard flight == nil, isAsked else { return nil }
    let (resources, removed) = (changes, (removesLeftovers ? leftovers : []) + missing)
    if resources.isEmpty, removed.isEmpty, hasResponded || !isWildcard { return nil }
    hasResponded = true
    var flight = Flight(nonce: nonce, before: [:])
    for name in resources {
      flight.before[name] = .some(known[name])
      known[name] = wanted[name]
    }
    for name in removed { known[name] = names.contains(name) ? Self.absent : nil }
    self.flight = flight
    return (resources, removed)
  }
}
