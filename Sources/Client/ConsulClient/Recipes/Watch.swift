import Model

/// Watches a view of the cluster's state (key, keyprefix, services, nodes, service, health, checks, event) or of the agent's local
/// state (agent_service, connect_roots, connect_leaf).
///
/// Used by agents for configured watches, and by `consul watch`.
public struct Watch: Sendable {
  /// The watched view.
  public enum View: Sendable, Equatable {
    case key(String)
    case keyPrefix(String)
    case services
    case nodes
    case service(String, tags: [String], passingOnly: Bool)
    /// The instances of the named services, or of all services if the list is empty.
    case health(services: [String], passingOnly: Bool)
    /// The checks of a service, or the checks in a state (`any` for all).
    case checks(service: String?, state: String)
    /// Events with this name; nil for all.
    case event(name: String?)
    /// A service registered with the agent, by id.
    case agentService(String)
    /// The CA root certificates.
    case connectRoots
    /// The leaf certificate of a service.
    case connectLeaf(String)
  }

  /// A state of the view.
  public struct Update: Sendable, Equatable {
    /// Passed to handlers as `CONSUL_INDEX`.
    public var index: UInt64
    /// Compact JSON, without a line break.
    public var json: [UInt8]
    /// Replaces the index for the agent's local state. Passed to handlers as `CONSUL_HASH`.
    public var hash: String?

    public init(index: UInt64, json: [UInt8], hash: String? = nil) {
      self.index = index
      self.json = json
      self.hash = hash
    }
  }

  public let view: View
  public var options: QueryOptions

  public init(_ view: View, options: QueryOptions = QueryOptions()) {
    self.view = view
    self.options = options
  }

  /// The wait time of each blocking query.
  static let queryWait = Duration.seconds(300)
  /// The delay after the first failure; it grows with the square of the number of consecutive failures.
  static let retryPause = Duration.seconds(5)
  static let retryPauseMax = Duration.seconds(180)

  /// Reports the current state of the view, and then each new one. Ends only by throwing an error from `onUpdate`, or
  /// `CancellationError`.
  ///
  /// - Parameters:
  ///   - onUpdate: called with each state; the next query starts when it returns.
  ///   - onFailure: called with the error and the delay before the next attempt.
  ///   - pause: sleeps; tests replace it.
  public func follow(
    _ client: ConsulClient, pause: Pause = { try await Task.sleep(for: $0) },
    onFailure: (any Error, Duration) async -> Void = { _, _ in }, onUpdate: (Update) async throws -> Void
  ) async throws -> Never {
    try await follow(through: { client }, pause: pause, onFailure: onFailure, onUpdate: onUpdate)
  }

  /// The same with a client that may change: it is requested before each query.
  public func follow(
    through client: () -> ConsulClient, pause: Pause = { try await Task.sleep(for: $0) },
    onFailure: (any Error, Duration) async -> Void = { _, _ in }, onUpdate: (Update) async throws -> Void
  ) async throws -> Never {
    var last: Update?
    var failures = 0
    while true {
      try Task.checkCancellation()
      let update: Update
      do {
        update = try await query(client(), after: last?.index ?? 0, hash: last?.hash)
        failures = 0
      } catch let error as CancellationError {
        throw error
      } catch {
        failures += 1
        let wait = min(Self.retryPause * (failures * failures), Self.retryPauseMax)
        await onFailure(error, wait)
        try await pause(wait)
        continue
      }
      defer { last = update }
      // Without an index, blocking is not possible, so poll at a moderate rate.
      if update.index == 0, update.hash == nil, last != nil { try await pause(Self.retryPause) }
      // A query also returns on timeout, or for changes outside the view.
      if let last, last.json == update.json, !isEvent || last.index == update.index { continue }
      // A restarted agent has no events, which is not an update.
      if isEvent, last != nil, update.json == Array("[]".utf8) { continue }
      try await onUpdate(update)
    }
  }

  /// The current state of the view, or the next one after `index` or `hash`.
  public func query(_ client: ConsulClient, after index: UInt64 = 0, hash: String? = nil) async throws -> Update {
    let request = request(after: index, hash: hash)
    let response = try await client.perform(request, orStatus: 404)
    var next = response.metadata.index
    // If the index goes backwards, the servers' state was restored: start over.
    if next < index && !isEvent { next = 0 }
    return Update(index: next, json: try render(response, after: index), hash: response.metadata.contentHash)
  }

  private var isEvent: Bool {
    if case .event = view { true } else { false }
  }

  private func request(after index: UInt64, hash: String?) -> APIRequest {
    var query = options
    query.waitIndex = index
    query.waitHash = hash
    query.waitTime = index > 0 || hash != nil ? Self.queryWait : nil
    func request(_ path: String) -> APIRequest { APIRequest("GET", path, query) }
    var sent: APIRequest
    switch view {
    case .key(let key): sent = request("/v1/kv/" + key.drop { $0 == "/" })
    case .keyPrefix(let prefix):
      sent = request("/v1/kv/" + prefix.drop { $0 == "/" })
      sent.add("recurse")
    case .services: sent = request("/v1/catalog/services")
    case .nodes: sent = request("/v1/catalog/nodes")
    case .service(let name, let tags, let passingOnly):
      sent = request("/v1/health/service/" + name)
      for tag in tags { sent.add("tag", tag) }
      if passingOnly { sent.add("passing", "1") }
    case .health(let names, let passingOnly):
      sent = request("/v1/health/services")
      for name in names { sent.add("service", name) }
      if passingOnly { sent.add("passing", "1") }
    case .checks(let service?, _): sent = request("/v1/health/checks/" + service)
    case .checks(nil, let state): sent = request("/v1/health/state/" + state)
    case .event(let name):
      sent = request("/v1/event/list")
      if let name { sent.add("name", name) }
    case .agentService(let id): sent = request("/v1/agent/service/" + id)
    case .connectRoots: sent = request("/v1/agent/connect/ca/roots")
    case .connectLeaf(let service): sent = request("/v1/agent/connect/ca/leaf/" + service)
    }
    return sent
  }

  private func render(_ response: APIResponse, after index: UInt64) throws -> [UInt8] {
    var writer = JSONWriter()
    if response.status == 404 {
      switch view {
      case .key, .keyPrefix: writer.null()
      default: throw ClientError.unexpectedStatus(code: 404, body: response.text.trimmed)
      }
      return writer.finish()
    }
    let json = try response.json()
    switch view {
    case .key:
      if let pair = json.array?.first { ResponseView.keyValue.write(pair, to: &writer) } else { writer.null() }
    case .keyPrefix: ResponseView.keyValue.write(list: json, to: &writer)
    case .services, .agentService, .connectRoots, .connectLeaf: json.encodeJSON(&writer, [])
    case .nodes: ResponseView.node.write(list: json, to: &writer)
    case .service, .health: ResponseView.serviceEntry.write(list: json, to: &writer)
    case .checks: ResponseView.check.write(list: json, to: &writer)
    case .event: ResponseView.event.write(list: .array(Self.events(json.array ?? [], after: index)), to: &writer)
    }
    return writer.finish()
  }

  /// The events after the one with this index; all events if it is no longer in the list.
  static func events(_ events: [Dynamic], after index: UInt64) -> [Dynamic] {
    guard index > 0, let seen = events.firstIndex(where: { $0["ID"]?.string.map(UserEvent.index) == index }) else {
      return events
    }
    return Array(events[(seen + 1)...])
  }
}
