import ProconsulXDS

/// Brings one Envoy from the configuration that it has to the one that it is to have, without a gap in between: delta ADS as a
/// value that takes requests and gives responses.
///
///     clusters ─▶ their endpoints ─▶ listeners ─▶ routes ─▶ removal of clusters
///
/// What is referred to comes first, and goes last. Each type has one response on its way at most; what changes meanwhile goes
/// out together with the next one, so that a slow proxy gets fewer and larger responses.
struct ResourceDelivery: Sendable {
  /// The names of resources of one type, some of them new or changed, the others gone.
  struct Response: Sendable, Equatable {
    var type: EnvoyResourceType
    var nonce: String
    var resources: [String]
    var removed: [String]
  }

  /// What an answer of Envoy says of a response.
  enum Verdict: Sendable, Equatable {
    case accepted(EnvoyResourceType)
    case refused(EnvoyResourceType, names: [String], reason: String)
  }

  private var clusters = TypeProgress()
  private var endpoints = TypeProgress()
  private var listeners = TypeProgress()
  private var routes = TypeProgress()
  private var secrets = TypeProgress()
  /// Connections of a listener that is gone still ask for its rules, and must not be served by the last ones.
  private var filters = TypeProgress(isWithdrawn: true)
  private var nonces: UInt64 = 0
  /// Whether it is known what the proxy is to have.
  private(set) var isReady = false
  /// Whether the proxy keeps what it has beside that, because something could not be made.
  private var keepsOthers = false
  /// Whether to go on without requests that Envoy should have made.
  private var isImpatient = false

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

  /// The proxy is to have these resources.
  ///
  /// - Parameter keepsOthers: whether it keeps others that it has.
  mutating func want(_ versions: [EnvoyResourceType: ResourceVersions], keepsOthers: Bool = false) {
    for type in EnvoyResourceType.allCases { self[type].want(versions[type] ?? [:]) }
    self.keepsOthers = keepsOthers
    isReady = true
    isImpatient = false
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

  /// What Envoy refused is sent once more: a port may be free now that was taken, or a disk no longer full.
  mutating func retry() { for type in EnvoyResourceType.allCases { self[type].retry() } }

  /// Envoy has not asked for a while for what the next step waits for.
  mutating func stopWaiting() { isImpatient = true }

  // MARK: Steps

  /// Whether Envoy has asked for everything and has all of it that it takes.
  var isSettled: Bool {
    isReady && EnvoyResourceType.allCases.allSatisfy { self[$0].isSettled } && hasAsked
      && (keepsOthers || (clusters.leftovers.isEmpty && listeners.leftovers.isEmpty))
  }

  /// Whether Envoy has asked for all listeners, and for the routes to which they refer.
  private var hasAsked: Bool { listeners.isAsked && routes.wanted.keys.allSatisfy { routes.names.contains($0) } }

  /// Whether a response is on its way.
  var awaitsAnswer: Bool { EnvoyResourceType.allCases.contains { self[$0].flight != nil } }

  /// Whether something other than endpoints is to be sent, now or later.
  var needsResources: Bool { EnvoyResourceType.allCases.contains { $0 != .endpoints && self[$0].hasChanges } }

  /// What to send now. Ask again after each event.
  mutating func responses() -> [Response] {
    guard isReady else { return [] }
    var responses: [Response] = []
    // A denial waits for nothing.
    send(.filter, removesLeftovers: true, &responses)
    send(.secret, &responses)
    send(.cluster, removesLeftovers: canRemoveClusters, &responses)
    send(.endpoints, &responses)
    guard hasClusters else { return responses }
    // In one response with the new ones: two listeners cannot have the same address.
    send(.listener, removesLeftovers: !keepsOthers, &responses)
    send(.routes, &responses)
    return responses
  }

  /// Whether Envoy has all clusters, with their endpoints, that listeners and routes may refer to.
  private var hasClusters: Bool {
    guard clusters.isSettled, !endpoints.isWaiting else { return false }
    return isImpatient
      || endpoints.wanted.keys.allSatisfy { cluster in
        endpoints.names.contains(cluster) || clusters.known[cluster] == nil || clusters.refused[cluster] != nil
      }
  }

  /// Whether no listener or route refers any more to clusters that are to go. Where Envoy refuses new ones, the old ones stay
  /// in use.
  private var canRemoveClusters: Bool {
    guard !keepsOthers, hasClusters, listeners.isSettled, listeners.leftovers.isEmpty, routes.isSettled else {
      return false
    }
    guard listeners.refused.isEmpty, routes.refused.isEmpty else { return false }
    return isImpatient || hasAsked
  }

  private mutating func send(
    _ type: EnvoyResourceType, removesLeftovers: Bool = false, _ responses: inout [Response]
  ) {
    let nonce = String(nonces + 1, radix: 16)
    guard let next = self[type].next(nonce: nonce, removesLeftovers: removesLeftovers) else { return }
    nonces += 1
    if type == .cluster {
      // Envoy warms a changed cluster anew and waits for its endpoints, although they are the same.
      for name in next.resources { endpoints.forget(name) }
    }
    responses.append(Response(type: type, nonce: nonce, resources: next.resources, removed: next.removed))
  }
}
