import Model
import ProconsulXDS

/// Names of resources and their versions.
typealias ResourceVersions = [String: String]

/// The current and desired resources of one type at one Envoy.
struct TypeProgress: Sendable {
  /// A response that Envoy has not acknowledged yet.
  struct Flight: Sendable {
    var nonce: String
    /// The version that Envoy had of each resource before; nil if it had none.
    var before: [String: String?]
  }

  /// The version of a resource that Envoy knows does not exist.
  static let absent = ""
  /// Envoy rejected several resources together, and may have applied some of them.
  private static let uncertain = "?"

  /// Whether resources must be removed explicitly even if Envoy subscribes to them by name.
  private let isWithdrawn: Bool
  private(set) var isSubscribed = false
  private var isWildcard = false
  /// Whether Envoy has received a response. It waits for the first one, even an empty one.
  private var hasResponded = false
  private var names: Set<String> = []
  private(set) var wanted: ResourceVersions = [:]
  /// The versions that Envoy has, including those in flight.
  private(set) var known: ResourceVersions = [:]
  /// The versions that Envoy rejected. They are not resent until `retry`.
  private(set) var refused: ResourceVersions = [:]
  /// The resources of a rejected response. Each is resent alone to find the culprit.
  private var suspects: Set<String> = []
  private(set) var flight: Flight?
  /// The names for which something may be left to do. Each event looks only at these, since there can be thousands of others.
  private(set) var open: Set<String> = []

  init(isWithdrawn: Bool = false) { self.isWithdrawn = isWithdrawn }

  private func covers(_ name: String) -> Bool { isWildcard || names.contains(name) }

  /// Whether nothing is pending or in flight.
  var isSettled: Bool { flight == nil && !hasChanges }

  /// Whether Envoy lacks something that it asked for.
  var isWaiting: Bool {
    if let flight, flight.before.values.contains(nil) { return true }
    return open.contains { known[$0] == nil && isChanged($0) }
  }

  var hasChanges: Bool { open.contains(where: isChanged) }

  /// The desired resources that Envoy has not subscribed to.
  var unsubscribed: [String] { open.filter { wanted[$0] != nil && !covers($0) } }

  private func isChanged(_ name: String) -> Bool {
    guard let version = wanted[name] else { return false }
    return known[name] != version && refused[name] != version && covers(name)
  }

  /// Updates `open`. Must follow every change of what is wanted, known or subscribed under a name.
  private mutating func review(_ name: String) {
    let isDone =
      if let version = wanted[name] {
        known[name] == version && covers(name)
      } else {
        known[name] == (names.contains(name) ? Self.absent : nil)
      }
    if !isDone {
      open.insert(name)
    } else if open.remove(name) != nil, open.isEmpty {
      // Returns the memory.
      open = []
    }
  }

  /// What is to be sent next, sorted.
  private var changes: [String] {
    let changed = open.filter(isChanged).sorted()
    return changed.first { suspects.contains($0) }.map { [$0] } ?? changed
  }

  /// The resources that Envoy has but should not. It drops those subscribed by name on its own.
  var leftovers: [String] {
    guard isWildcard || isWithdrawn else { return [] }
    return open.filter { known[$0, default: Self.absent] != Self.absent && wanted[$0] == nil }.sorted()
  }

  /// The subscribed resources that do not exist.
  private var missing: [String] { open.filter { names.contains($0) && known[$0] == nil && wanted[$0] == nil }.sorted() }

  // MARK: Changes

  mutating func want(_ versions: ResourceVersions) {
    for (name, version) in versions { want(version, of: name) }
    if wanted.count == versions.count { return }
    for name in wanted.keys.filter({ versions[$0] == nil }) { want(nil, of: name) }
  }

  /// - Parameter version: nil if the resource is no longer desired.
  mutating func want(_ version: String?, of name: String) {
    let former = wanted[name]
    if former == version { return }
    if former != nil {
      refused[name] = nil
      suspects.remove(name)
    }
    wanted[name] = version
    review(name)
  }

  /// Applies the subscription changes of a request.
  ///
  /// - Parameter listsAll: whether a first request without names is a wildcard subscription, as for clusters and
  ///   listeners.
  mutating func subscribe(_ request: DeltaDiscoveryRequest, listsAll: Bool) {
    let wasWildcard = isWildcard
    if !isSubscribed, request.subscribe.isEmpty, listsAll { isWildcard = true }
    isSubscribed = true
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
        // A repeated subscription means that Envoy has lost the resource.
        known[name] = nil
      }
    }
    for entry in request.initialVersions {
      known[entry.key] = entry.value
      hasResponded = true
    }
    var named = request.subscribe + request.unsubscribe + request.initialVersions.map(\.key)
    if isWildcard != wasWildcard || named.contains("*") { named += open.union(wanted.keys) }
    for name in named { review(name) }
  }

  /// Handles the ACK or NACK of the response in flight.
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
      review(name)
      guard wanted[name] == version else { continue }
      if flight.before.count == 1 {
        refused[name] = version
        suspects.remove(name)
      } else {
        suspects.insert(name)
      }
    }
  }

  /// Resends the rejected resources, one at a time.
  mutating func retry() {
    suspects.formUnion(refused.keys)
    refused = [:]
  }

  /// Envoy has forgotten a resource.
  mutating func forget(_ name: String) {
    known[name] = nil
    review(name)
  }

  /// The next response; nil if there is nothing to send or one is in flight.
  mutating func next(nonce: String, removesLeftovers: Bool) -> (resources: [String], removed: [String])? {
    guard flight == nil, isSubscribed else { return nil }
    let resources = changes
    let removed = (removesLeftovers ? leftovers : []) + missing
    if resources.isEmpty, removed.isEmpty, hasResponded || !isWildcard { return nil }
    hasResponded = true
    var flight = Flight(nonce: nonce, before: [:])
    for name in resources {
      flight.before[name] = .some(known[name])
      known[name] = wanted[name]
    }
    for name in removed { known[name] = names.contains(name) ? Self.absent : nil }
    for name in resources + removed { review(name) }
    self.flight = flight
    return (resources, removed)
  }
}
