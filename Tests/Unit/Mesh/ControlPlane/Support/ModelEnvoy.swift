import Model
import ProconsulXDS

@testable import ProconsulControlPlane

/// An Envoy that knows no more than which resources refer to which. Their versions say it: `A+B/R#7` refers to the clusters A and B
/// and to the route table R. A version with `!` is refused.
struct ModelEnvoy {
  private struct Cluster {
    var version = ""
    /// Whether it takes requests; a new or changed one does as soon as its endpoints have come.
    var isActive = false
    /// Whether an older version takes requests meanwhile.
    var isReplacing = false
    var usable: Bool { isActive || isReplacing }
  }

  private var clusters: [String: Cluster] = [:]
  private(set) var endpoints: ResourceVersions = [:]
  private(set) var listeners: ResourceVersions = [:]
  private(set) var routes: ResourceVersions = [:]
  private var endpointNames: Set<String> = []
  private var routeNames: Set<String> = []
  private var asksForListeners = false
  /// On their way to the server.
  private(set) var requests: [DeltaDiscoveryRequest] = []
  /// Broken promises of the server.
  private(set) var problems: [String] = []

  var clusterVersions: ResourceVersions { clusters.mapValues(\.version) }
  var warming: [String] { clusters.filter { !$0.value.isActive }.map(\.key).sorted() }

  static func clusters(in version: String) -> [String] {
    let references = version.split(separator: "#", omittingEmptySubsequences: false)[0]
    return references.split(separator: "/", omittingEmptySubsequences: false)[0].split(separator: "+").map(String.init)
  }

  static func routes(in version: String) -> [String] {
    let references = version.split(separator: "#", omittingEmptySubsequences: false)[0]
      .split(separator: "/", omittingEmptySubsequences: false)
    return references.count > 1 ? [String(references[1])] : []
  }

  /// Clusters have endpoints of their own unless their names say otherwise.
  static func followsEndpoints(_ cluster: String) -> Bool { !cluster.hasPrefix("static") }

  // MARK: Requests

  /// Begins a stream, the first one or another after the last was lost.
  mutating func connect() {
    requests = []
    ask(.cluster, has: clusterVersions)
    if !endpointNames.isEmpty { ask(.endpoints, subscribe: endpointNames, has: endpoints) }
    if asksForListeners { ask(.listener, has: listeners) }
    if !routeNames.isEmpty { ask(.routes, subscribe: routeNames, has: routes) }
  }

  private mutating func ask(
    _ type: EnvoyResourceType, subscribe: Set<String> = [], unsubscribe: Set<String> = [], has: ResourceVersions = [:]
  ) {
    var request = DeltaDiscoveryRequest()
    request.type = type.rawValue
    request.subscribe = subscribe.sorted()
    request.unsubscribe = unsubscribe.sorted()
    request.initialVersions = StringMap(has.map { (key: $0.key, value: $0.value) })
    requests.append(request)
  }

  mutating func nextRequest() -> DeltaDiscoveryRequest? { requests.isEmpty ? nil : requests.removeFirst() }

  // MARK: Responses

  /// - Parameter version: what the server means by a name.
  mutating func receive(_ response: ResourceDelivery.Response, _ version: (String) -> String) {
    let sent = response.resources.map { (name: $0, version: version($0)) }
    let refused = sent.filter { $0.version.contains("!") }.map(\.name)
    let taken = sent.filter { !$0.version.contains("!") }
    switch response.type {
    case .cluster:
      for (name, version) in taken { take(cluster: name, version) }
      for name in response.removed { remove(cluster: name) }
    case .endpoints:
      if refused.isEmpty { for (name, version) in taken { take(endpoints: name, version) } }
      // It does not wait for endpoints that are absent or wrong.
      for name in response.removed + refused { clusters[name]?.isActive = true }
    case .listener:
      for name in response.removed { listeners[name] = nil }
      for (name, version) in taken {
        check(version, in: "listener \(name)")
        listeners[name] = version
      }
    case .routes:
      if refused.isEmpty {
        for (name, version) in taken where routeNames.contains(name) {
          check(version, in: "routes \(name)")
          routes[name] = version
        }
      }
    case .secret, .filter: problems.append("nobody asked for \(response.type.plural)")
    }
    var answer = DeltaDiscoveryRequest()
    answer.type = response.type.rawValue
    answer.nonce = response.nonce
    if !refused.isEmpty {
      var error = DiscoveryError()
      error.message = "cannot take " + refused.joined(separator: ", ")
      answer.error = error
    }
    requests.append(answer)
    askForMore()
  }

  private mutating func take(cluster name: String, _ version: String) {
    let old = clusters[name]
    if old?.version == version { return }
    clusters[name] = Cluster(
      version: version, isActive: !Self.followsEndpoints(name), isReplacing: old?.usable ?? false)
  }

  private mutating func remove(cluster name: String) {
    for (listener, version) in listeners where Self.clusters(in: version).contains(name) {
      problems.append("cluster \(name) was removed, but listener \(listener) refers to it")
    }
    for (table, version) in routes where routeNames.contains(table) && Self.clusters(in: version).contains(name) {
      problems.append("cluster \(name) was removed, but routes \(table) refer to it")
    }
    clusters[name] = nil
  }

  private mutating func take(endpoints name: String, _ version: String) {
    guard endpointNames.contains(name) else { return }
    endpoints[name] = version
    clusters[name]?.isActive = true
  }

  private mutating func check(_ version: String, in place: String) {
    for name in Self.clusters(in: version) where clusters[name]?.usable != true {
      problems.append("\(place) refers to \(name), which takes no requests")
    }
  }

  /// Asks for what new resources refer to, and no longer for what nothing refers to.
  private mutating func askForMore() {
    follow(.endpoints, \.endpointNames, \.endpoints, Set(clusters.keys.filter { Self.followsEndpoints($0) }))
    if !asksForListeners, clusters.values.allSatisfy(\.isActive) {
      asksForListeners = true
      ask(.listener)
    }
    follow(.routes, \.routeNames, \.routes, Set(listeners.values.flatMap { Self.routes(in: $0) }))
  }

  private mutating func follow(
    _ type: EnvoyResourceType, _ names: WritableKeyPath<ModelEnvoy, Set<String>>,
    _ known: WritableKeyPath<ModelEnvoy, ResourceVersions>, _ wanted: Set<String>
  ) {
    let (new, old) = (wanted.subtracting(self[keyPath: names]), self[keyPath: names].subtracting(wanted))
    if new.isEmpty, old.isEmpty { return }
    self[keyPath: names] = wanted
    for name in old { self[keyPath: known][name] = nil }
    ask(type, subscribe: new, unsubscribe: old)
  }
}
