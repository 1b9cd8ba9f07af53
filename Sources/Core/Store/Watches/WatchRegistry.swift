import ProconsulSystem
import Model
import Synchronization

/// All watches, by watch point. Stored outside the tables, so that versions of the state remain pure values and the cost of a
/// write does not depend on the number of watches.
struct WatchRegistry: Sendable {
  /// Number of watches.
  private(set) var count = 0
  private var inDefault = WatchedPoints()
  private var inNamespaces: [Scope: WatchedPoints] = [:]

  mutating func insert(_ watch: StateWatch) {
    count += 1
    for point in watch.points { change(point) { $0.insert(watch, at: $1) } }
  }

  /// Removes a watch. Does nothing if it has already fired or been removed.
  mutating func remove(_ watch: StateWatch) {
    guard watch.claim() else { return }
    precondition(count > 0, "a watch is claimed once")
    count -= 1
    forget(watch)
  }

  private mutating func forget(_ watch: StateWatch) {
    for point in watch.points { change(point) { $0.remove(watch, at: $1) } }
  }

  private mutating func change(_ point: WatchPoint, _ body: (inout WatchedPoints, WatchPoint) -> Void) {
    guard case .scoped(let scope, let inner) = point else { return body(&inDefault, point) }
    if scope.isDefault { return body(&inDefault, inner) }
    body(&inNamespaces[scope, default: WatchedPoints()], inner)
    if inNamespaces[scope]?.isEmpty == true { inNamespaces[scope] = nil }
  }

  /// Removes and returns the watches affected by the changes, each once.
  mutating func take(_ changes: [Change]) -> [StateWatch] {
    if count == 0 { return [] }
    var found: [StateWatch] = []
    for change in changes {
      switch change {
      case .scoped(let scope, let inner): inNamespaces[scope]?.collect(inner, &found)
      case .everything: for points in [inDefault] + inNamespaces.values { points.collect(change, &found) }
      default: inDefault.collect(change, &found)
      }
    }
    let woken = found.filter { $0.claim() }
    for watch in woken { forget(watch) }
    checkInvariant(woken.count <= count, "each woken watch was counted when it was inserted")
    count -= woken.count
    return woken
  }
}

/// The watches in one namespace.
private struct WatchedPoints: Sendable {
  /// The watches of one point. A reference, so that adding one does not copy the others.
  private final class Waiting: Sendable {
    /// Never contended: the registry is behind its owner's lock.
    let watches = Mutex<[ObjectIdentifier: StateWatch]>([:])

    func isEmpty(afterRemoving watch: StateWatch) -> Bool {
      watches.withLock { watches in
        watches[ObjectIdentifier(watch)] = nil
        return watches.isEmpty
      }
    }

    func takeAll(into woken: inout [StateWatch]) {
      woken.append(contentsOf: watches.withLock { exchange(&$0, with: [:]) }.values)
    }
  }

  private var points: [WatchPoint: Waiting] = [:]
  /// Watches of keys and prefixes, in trees: the path to a changed key contains all its prefixes, and a deleted prefix is one
  /// subtree.
  private var keys = RadixTree<Waiting>()
  private var prefixes = RadixTree<Waiting>()
  /// These trees are never shared, so all nodes may be modified in place.
  private let owner = TransactionID.next()

  var isEmpty: Bool { points.isEmpty && keys.isEmpty && prefixes.isEmpty }

  mutating func insert(_ watch: StateWatch, at point: WatchPoint) {
    let waiting: Waiting
    switch point {
    case .path(_, let key): waiting = Self.waiting(in: &keys, key, owner)
    case .pathPrefix(_, let prefix): waiting = Self.waiting(in: &prefixes, prefix, owner)
    default:
      waiting = points[point] ?? Waiting()
      points[point] = waiting
    }
    waiting.watches.withLock { $0[ObjectIdentifier(watch)] = watch }
  }

  private static func waiting(in tree: inout RadixTree<Waiting>, _ text: String, _ owner: UInt64) -> Waiting {
    let key = Key.exact(text)
    if let waiting = tree.value(key) { return waiting }
    let waiting = Waiting()
    tree.insert(key, waiting, owner: owner)
    return waiting
  }

  mutating func remove(_ watch: StateWatch, at point: WatchPoint) {
    switch point {
    case .path(_, let key): Self.forget(watch, in: &keys, key, owner)
    case .pathPrefix(_, let prefix): Self.forget(watch, in: &prefixes, prefix, owner)
    default: if points[point]?.isEmpty(afterRemoving: watch) == true { points[point] = nil }
    }
  }

  private static func forget(_ watch: StateWatch, in tree: inout RadixTree<Waiting>, _ text: String, _ owner: UInt64) {
    let key = Key.exact(text)
    guard let waiting = tree.value(key) else { return }
    if waiting.isEmpty(afterRemoving: watch) { tree.remove(key, owner: owner) }
  }

  func collect(_ change: Change, _ found: inout [StateWatch]) {
    switch change {
    case .point(let point): points[point]?.takeAll(into: &found)
    case .path(let key): collect(key: key, &found)
    case .subtree(let prefix, let removed): collect(prefix: prefix, removed, &found)
    case .scoped: checkInvariant(false, "namespaces do not nest")
    case .everything:
      for waiting in points.values { waiting.takeAll(into: &found) }
      for waiting in keys.values { waiting.takeAll(into: &found) }
      for waiting in prefixes.values { waiting.takeAll(into: &found) }
    }
  }

  private func collect(key: String, _ found: inout [StateWatch]) {
    if keys.isEmpty, prefixes.isEmpty { return }
    Key.exact(key).withUnsafeBytes { key in
      keys.value(key)?.takeAll(into: &found)
      prefixes.forEachPrefix(of: key) { $0.takeAll(into: &found) }
    }
  }

  private func collect(prefix: String, _ removed: Listing<String>, _ found: inout [StateWatch]) {
    if keys.isEmpty, prefixes.isEmpty { return }
    let bytes = Key.exact(prefix)
    bytes.withUnsafeBytes { prefixes.forEachPrefix(of: $0) { $0.takeAll(into: &found) } }
    // The removed keys matter individually only to watches below the prefix.
    guard keys.identity(prefix: bytes) != nil || prefixes.identity(prefix: bytes) != nil else { return }
    for key in removed { collect(key: key, &found) }
  }
}
