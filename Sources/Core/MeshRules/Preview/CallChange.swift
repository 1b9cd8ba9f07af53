package import Model

/// Calls that the intentions treat differently after a change.
package struct CallChange: Record {
  /// From the strictest to the most permissive. A call is `conditional` if permissions or a JWT decide on each request.
  package enum Access: String, Sendable, CaseIterable { case deny, conditional, allow }

  /// At either end, `*` stands for the services that no more specific intention names.
  package var source = ServiceName()
  package var sourcePeer = ""
  package var destination = ServiceName()
  /// The service that the source asks for, if a router, splitter or resolver leads from there to the destination.
  package var upstream: ServiceName?
  /// The `Access` before and after the change. Both are `conditional` if only the conditions change.
  package var before = ""
  package var after = ""
  /// Whether a registered proxy of the source has the upstream.
  package var isRegistered = false

  package init() {}

  package static let schema = Schema<CallChange>("CallChange") {
    $0.field("Source", \.source)
    $0.field("SourcePeer", \.sourcePeer, .omitEmpty)
    $0.field("Destination", \.destination)
    $0.field("Upstream", \.upstream, .omitEmpty)
    $0.field("Before", \.before)
    $0.field("After", \.after)
    $0.field("Registered", \.isRegistered)
  }
}

private struct Caller: Hashable {
  var service: ServiceName
  var peer = ""
}

private struct Verdict: Equatable {
  var access: CallChange.Access
  var permissions: [IntentionPermission] = []
  var jwt: IntentionJWTRequirement?

  var rank: Int { CallChange.Access.allCases.firstIndex(of: access) ?? 0 }
}

/// Decides calls as proxies do, in a time that is independent of the number of intentions.
private struct IntentionIndex<Source: ConfigEntrySource> {
  let source: Source
  let allowsByDefault: Bool
  /// The verdicts of each `service-intentions` entry, by the entry's service.
  var entries: [ServiceName: [Caller: Verdict]] = [:]

  /// The entries that apply to a destination, in order of precedence.
  mutating func entries(for destination: ServiceName) -> [[Caller: Verdict]] {
    destination.withWildcards.map { name in
      if let known = entries[name] { return known }
      let id = ConfigEntryID(.serviceIntentions, name.name, in: name.scope)
      let home = source.in(id.home)
      let intentions = home.entry(ServiceIntentions.self, id.key).map(home.expandedIntentions) ?? []
      let verdicts = Dictionary(intentions.map { (Caller(service: $0.source, peer: $0.sourcePeer), $0.verdict) }) {
        first, _ in first
      }
      entries[name] = verdicts
      return verdicts
    }
  }

  mutating func verdict(on caller: Caller, to destination: ServiceName) -> Verdict {
    let names = caller.service.withWildcards
    for entry in entries(for: destination) where !entry.isEmpty {
      for name in names {
        guard let verdict = entry[Caller(service: name, peer: caller.peer)] else { continue }
        guard verdict.access == .conditional, destination.name != anyService else { return verdict }
        // A connection has no JWT to check.
        return ServiceProtocol.hasRequests(ServiceProtocol.of(destination, in: source.in(destination.scope)))
          ? verdict : Verdict(access: .deny)
      }
    }
    return Verdict(access: allowsByDefault ? .allow : .deny)
  }
}

extension Intention {
  fileprivate var verdict: Verdict {
    if permissions.isEmpty, knownAction != .allow { return Verdict(access: .deny) }
    if permissions.isEmpty, jwt?.providers.isEmpty != false { return Verdict(access: .allow) }
    return Verdict(access: .conditional, permissions: permissions, jwt: jwt)
  }
}

extension ServiceName {
  /// The name and the wildcards that cover it, the most specific first.
  fileprivate var withWildcards: [ServiceName] {
    [self, ServiceName(anyService, in: scope), ServiceName(anyService, in: scope.allNamespaces)]
  }
}

extension MeshPreview {
  /// The changed calls: first those of registered proxies, and within each group the denied ones first.
  ///
  /// - Parameters:
  ///   - callers: by upstream, the services whose registered proxies have that upstream.
  ///   - mayRead: whether the intentions of a destination may be shown.
  package func changedCalls(
    callers: [ServiceName: Set<ServiceName>], mayRead: (ServiceName) -> Bool
  ) -> [CallChange] {
    var old = IntentionIndex(source: before, allowsByDefault: allowsByDefault)
    var new = IntentionIndex(source: after, allowsByDefault: allowsByDefault)
    var changes: [CallChange] = []
    var listed: Set<[Caller]> = []

    /// Proxies enforce the intentions of the service that finally receives a call, not of the requested service.
    func compare(
      _ registered: Set<ServiceName>?, _ upstream: ServiceName, from was: [ServiceName], to now: [ServiceName]
    ) {
      guard (was + now).allSatisfy(mayRead) else { return }
      let sources =
        registered?.map { Caller(service: $0) }
        ?? Array(Set((was.flatMap { old.entries(for: $0) } + now.flatMap { new.entries(for: $0) }).flatMap(\.keys)))
      for source in sources {
        for destination in now {
          let formerEnds = was.isEmpty || was.contains(destination) ? [destination] : was
          let earlier = formerEnds.map { old.verdict(on: source, to: $0) }.max { $0.rank < $1.rank }
          let later = new.verdict(on: source, to: destination)
          guard let earlier, earlier != later,
            listed.insert([source, Caller(service: upstream), Caller(service: destination)]).inserted
          else { continue }
          var change = CallChange()
          change.source = source.service
          change.sourcePeer = source.peer
          change.destination = destination
          change.upstream = upstream == destination ? nil : upstream
          change.before = earlier.access.rawValue
          change.after = later.access.rawValue
          change.isRegistered = registered != nil
          changes.append(change)
        }
      }
    }

    for (upstream, sources) in callers {
      compare(
        sources, upstream, from: ends(shares(of: upstream, in: before)), to: ends(shares(of: upstream, in: after)))
    }
    for destination in destinationsWithChangedIntentions {
      compare(nil, destination, from: [destination], to: [destination])
    }
    for (service, was, now) in rerouted {
      let added = Set(ends(now)).subtracting(ends(was))
      if !added.isEmpty { compare(nil, service, from: ends(was), to: Array(added)) }
    }
    return changes.map { (order: $0.order, change: $0) }
      .sorted { $0.order.lexicographicallyPrecedes($1.order) }.map(\.change)
  }

  /// Whether the intentions after the change deny a call.
  func denies(_ source: ServiceName, _ destination: ServiceName) -> Bool {
    var index = IntentionIndex(source: after, allowsByDefault: allowsByDefault)
    return index.verdict(on: Caller(service: source), to: destination).access == .deny
  }

  private var destinationsWithChangedIntentions: Set<ServiceName> {
    var destinations = Set(
      changed.filter { $0.kind == .serviceIntentions || $0.kind == .serviceDefaults }.map(\.service))
    for partition in Set(changed.filter { $0.kind == .samenessGroup }.map(\.home)) {
      let entries = after.in(partition).scopes.flatMap { after.in($0).entries(ServiceIntentions.self) }
      destinations.formUnion(entries.filter { !ConfigEntry($0).groupNames.isEmpty }.map(\.service))
    }
    return destinations
  }
}

extension CallChange {
  fileprivate var order: [String] {
    let strictness = Access.allCases.firstIndex { $0.rawValue == after } ?? 0
    return [
      isRegistered ? "0" : "1", String(strictness), destination.label, sourcePeer, source.label, upstream?.label ?? "",
    ]
  }
}
