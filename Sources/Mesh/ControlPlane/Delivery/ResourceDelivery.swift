import Model
import ProconsulXDS

/// Moves one Envoy from its current to its desired configuration without dropping traffic. A pure state machine for
/// delta ADS that takes requests and returns responses.
///
///     clusters ─▶ their endpoints ─▶ listeners ─▶ routes ─▶ removal of clusters
///
/// A resource is added before anything refers to it, and removed after. Each type has at most one response in flight.
/// Changes in the meantime are batched into the next one, so a slow proxy gets fewer, larger responses.
struct ResourceDelivery: Sendable {
  /// The names of the added or changed resources of one type, and of the removed ones.
  struct Response: Sendable, Equatable {
    var type: EnvoyResourceType
    var nonce: String
    var resources: [String]
    var removed: [String]
  }

  /// Envoy's ACK or NACK of a response.
  enum Verdict: Sendable, Equatable {
    case accepted(EnvoyResourceType)
    case refused(EnvoyResourceType, names: [String], reason: String)
  }

  private var clusters = TypeProgress()
  private var endpoints = TypeProgress()
  private var listeners = TypeProgress()
  private var routes = TypeProgress()
  private var secrets = TypeProgress()
  /// The connections of a removed listener still subscribe to its rules, and must not continue with stale ones.
  private var filters = TypeProgress(isWithdrawn: true)
  private var nonces: UInt64 = 0
  /// Whether the desired configuration is known.
  private(set) var isReady = false
  /// Whether the proxy keeps resources that are no longer desired, because the configuration is incomplete.
  private var keepsOthers = false
  /// Whether to continue without subscriptions that Envoy should have sent.
  private var hasStoppedWaiting = false

  subscript(type: EnvoyResourceType) -> TypeProgress {
    get {
      switch type {
      case .cluster: clusters
      case .endpoints: endpoints
      case .listener: listeners
      case .routes: routes
      case .secret: secrets
      case .filter: filters
      }
    }
    _modify {
      switch type {
      case .cluster: yield &clusters
      case .endpoints: yield &endpoints
      case .listener: yield &listeners
      case .routes: yield &routes
      case .secret: yield &secrets
      case .filter: yield &filters
      }
    }
  }

  // MARK: Events

  /// Sets the desired resources.
  ///
  /// - Parameter keepsOthers: whether the proxy keeps the other resources that it has.
  mutating func want(_ versions: [EnvoyResourceType: ResourceVersions], keepsOthers: Bool = false) {
    for type in EnvoyResourceType.allCases { self[type].want(versions[type] ?? [:]) }
    self.keepsOthers = keepsOthers
    isReady = true
    hasStoppedWaiting = false
  }

  mutating func received(_ request: DeltaDiscoveryRequest) -> Verdict? {
    guard let type = EnvoyResourceType(rawValue: request.type) else { return nil }
    var verdict: Verdict?
    if let flight = self[type].flight, flight.nonce == request.nonce {
      self[type].answered(isRefused: request.error != nil)
      verdict =
        request.error.map { error in
          // Reasons may quote whole messages, with indented lines.
          let reason = error.message.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(1000)
          return .refused(type, names: flight.before.keys.sorted(), reason: String(reason))
        } ?? .accepted(type)
    }
    self[type].subscribe(request, listsAll: type == .cluster || type == .listener)
    // After a reconnect, a cluster may wait for endpoints whose version Envoy has: those that came before the cluster changed.
    if type == .endpoints { for entry in request.initialVersions { endpoints.forget(entry.key) } }
    return verdict
  }

  /// Resends what Envoy rejected: a port may have become free, or a disk may have space again.
  mutating func retry() { for type in EnvoyResourceType.allCases { self[type].retry() } }

  /// Gives up on the subscription that the next step is waiting for.
  mutating func stopWaiting() { hasStoppedWaiting = true }

  // MARK: Steps

  /// Whether Envoy has subscribed to everything and has every resource that it accepts.
  var isSettled: Bool {
    isReady && EnvoyResourceType.allCases.allSatisfy { self[$0].isSettled } && hasSubscribed
      && (keepsOthers || (clusters.leftovers.isEmpty && listeners.leftovers.isEmpty))
  }

  /// Whether Envoy has subscribed to listeners and to all routes that they refer to.
  private var hasSubscribed: Bool {
    listeners.isSubscribed && routes.unsubscribed.isEmpty
  }

  /// Whether a response is in flight.
  var awaitsAck: Bool { EnvoyResourceType.allCases.contains { self[$0].flight != nil } }

  /// Whether something other than endpoints is to be sent, now or later.
  var needsResources: Bool { EnvoyResourceType.allCases.contains { $0 != .endpoints && self[$0].hasChanges } }

  /// The responses to send now. Call again after each event.
  mutating func responses() -> [Response] {
    guard isReady else { return [] }
    var responses: [Response] = []
    // Intention changes are sent without waiting for anything else.
    send(.filter, removesLeftovers: true, &responses)
    send(.secret, &responses)
    send(.cluster, removesLeftovers: canRemoveClusters, &responses)
    send(.endpoints, &responses)
    guard hasClusters else { return responses }
    // Removals go in the same response as additions, since two listeners cannot share an address.
    send(.listener, removesLeftovers: !keepsOthers, &responses)
    send(.routes, &responses)
    return responses
  }

  /// Whether Envoy has all clusters, with their endpoints, that listeners and routes may refer to.
  private var hasClusters: Bool {
    guard clusters.isSettled, !endpoints.isWaiting else { return false }
    return hasStoppedWaiting
      || endpoints.unsubscribed.allSatisfy { clusters.known[$0] == nil || clusters.refused[$0] != nil }
  }

  /// Whether listeners and routes no longer refer to obsolete clusters. If Envoy rejected an update, its old version is
  /// still in use.
  private var canRemoveClusters: Bool {
    guard !keepsOthers, hasClusters, listeners.isSettled, listeners.leftovers.isEmpty, routes.isSettled else {
      return false
    }
    guard listeners.refused.isEmpty, routes.refused.isEmpty else { return false }
    return hasStoppedWaiting || hasSubscribed
  }

  private mutating func send(
    _ type: EnvoyResourceType, removesLeftovers: Bool = false, _ responses: inout [Response]
  ) {
    let nonce = String(nonces + 1, radix: 16)
    guard let next = self[type].next(nonce: nonce, removesLeftovers: removesLeftovers) else { return }
    nonces += 1
    if type == .cluster {
      // Envoy warms a changed cluster again and waits for its endpoints, even if they are unchanged.
      for name in next.resources { endpoints.forget(name) }
    }
    responses.append(Response(type: type, nonce: nonce, resources: next.resources, removed: next.removed))
  }
}
