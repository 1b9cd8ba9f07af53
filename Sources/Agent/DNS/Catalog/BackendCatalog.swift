import Basics
import Model
package import NIOCore
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulTelemetry

/// The catalog of the agent's servers: local state on a server, remote servers on a client agent.
///
/// Lookups beyond the catalog go to `other`.
package final class BackendCatalog: DNSCatalog {
  private let backend: any Backend
  private let cache: AgentCache?
  private let other: (any DNSCatalog)?
  private let token: @Sendable () -> String
  /// Called when a lookup finds nothing, which may be because the token lacks permissions.
  private let foundNothing: @Sendable () -> Void
  /// The agent's node, for prepared queries "near" it.
  private let nodeName: String

  /// - Parameters:
  ///   - cache: answers lookups that may be cached (`dns_config.use_cache`).
  ///   - other: answers lookups beyond the catalog; nil: they are not found.
  ///   - token: the token for lookups (`acl.tokens.dns`, else the default one), read for each lookup because it may change.
  package init(
    backend: any Backend, cache: AgentCache? = nil, nodeName: String = "", other: (any DNSCatalog)? = nil,
    token: @escaping @Sendable () -> String = { "" }, foundNothing: @escaping @Sendable () -> Void = {}
  ) {
    self.backend = backend
    self.cache = cache
    self.nodeName = nodeName
    self.other = other
    self.token = token
    self.foundNothing = foundNothing
  }

  package func find(
    _ lookup: CatalogLookup, _ options: CatalogReadOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void
  ) {
    var options = options
    options.scope = lookup.scope ?? options.scope.defaultNamespace
    switch lookup {
    case .node(let name, let place):
      var query = CatalogNodeServices(node: name)
      query.peer = place.peer
      askCached(query, place.datacenter, options, loop, completion) { found in
        found.map { .node($0.node) } ?? .notFound
      }
    case .service(let lookup) where lookup.place.peer.isEmpty && lookup.kind == .apiGateway:
      var query = HealthServiceNodes(service: lookup.name)
      query.apiGateway = true
      askCached(query, lookup.place.datacenter, options, loop, completion) { found in
        // A server that does not know this query returns the service itself.
        .instances(found.filter { $0.service.value.kind == ServiceKind.apiGateway })
      }
    case .service(let lookup) where lookup.place.peer.isEmpty || lookup.kind == .typical:
      var query = HealthServiceNodes(
        service: lookup.name, tags: lookup.tag.map { [$0] } ?? [], connect: lookup.kind == .mesh)
      query.ingress = lookup.kind == .ingress
      query.peer = lookup.place.peer
      guard lookup.place.group.isEmpty else {
        if options.onlyPassing { query.health = .passing }
        return askCached(
          GroupServiceNodes(query, group: lookup.place.group, needsDefault: true), "", options, loop, completion
        ) {
          $0.map { .instances($0) } ?? .notFound
        }
      }
      askCached(query, lookup.place.datacenter, options, loop, completion) { .instances($0) }
    case .virtualAddress(let service, let place):
      findVirtualAddress(of: service, place, options, loop, completion)
    case .allVirtualAddresses(let service, _):
      // Proxies take the addresses from the discovery chain, too.
      ask(DiscoveryChainGet(service), "", options, loop, completion) { compiled in
        switch compiled {
        case .success(let chain):
          .allVirtualAddresses(service: chain.autoVirtualIPs.addresses ?? [], ports: chain.portVirtualIPs)
        case .failure(let error): .failed(.rejected(error.description))
        }
      }
    case .reverse(let address):
      findOwners(of: address, options, loop, completion)
    case .preparedQuery(let name, let datacenter, let client):
      execute(name, datacenter, client, options, loop, completion)
    case .place(let place) where place.peer.isEmpty:
      completion(isKnown(place.datacenter) ? .exists : .notFound)
    default:
      guard let other else { return completion(Self.absent(lookup)) }
      other.find(lookup, options, on: loop, completion)
    }
  }

  /// The result for lookups that this catalog cannot serve.
  private static func absent(_ lookup: CatalogLookup) -> CatalogAnswer {
    switch lookup {
    case .virtualAddress: .virtualAddress(nil)
    default: .notFound
    }
  }

  // MARK: Lookups

  /// Virtual IPs of other datacenters are not valid here.
  private func findVirtualAddress(
    of service: String, _ place: CatalogPlace, _ options: CatalogReadOptions, _ loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void
  ) {
    guard place.datacenter.isEmpty || place.datacenter == backend.datacenter.lowercased() else {
      return completion(.virtualAddress(nil))
    }
    ask(VirtualIPForService(service: service, peer: place.peer), "", options, loop, completion) { address in
      .virtualAddress(address.flatMap { DNSAddress($0) })
    }
  }

  /// Consul's servers do not support this single query. Query them for the nodes, and then for services.
  private func findOwners(
    of address: DNSAddress, _ options: CatalogReadOptions, _ loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void
  ) {
    let query = CatalogByAddress(address: address.description)
    let whenAnswered: @Sendable (CatalogAnswer) -> Void = { answer in
      guard case .failed(.unknownMethod) = answer else { return completion(answer) }
      let whenSearched: @Sendable (CatalogAnswer) -> Void = { answer in
        guard case .notFound = answer else { return completion(answer) }
        self.ask(CatalogServiceNodes(address: address.description), "", options, loop, completion) { found in
          .reverseServices(found.map(\.service))
        }
      }
      self.ask(CatalogNodes(), "", options, loop, whenSearched) { nodes in
        nodes.first { DNSAddress($0.value.address) == address }.map { .node($0) } ?? .notFound
      }
    }
    ask(query, "", options, loop, whenAnswered) { found in
      found.node.map { .node($0) } ?? .reverseServices(found.services)
    }
  }

  private func execute(
    _ name: String, _ datacenter: String, _ client: DNSAddress?, _ options: CatalogReadOptions,
    _ loop: any EventLoop, _ completion: @escaping @Sendable (CatalogAnswer) -> Void
  ) {
    let read = readOptions(datacenter, options, isStale: options.allowStale || options.useCache)
    let own = backend.datacenter
    let query = PreparedQueryExecute(
      name, agent: QuerySource(datacenter: own, node: nodeName),
      source: QuerySource(datacenter: own, ip: client?.description ?? ""),
      datacenter: read.datacenter.isEmpty ? own : read.datacenter)
    backend.execute(query, read, on: loop) { result in
      completion(
        self.answer(result, datacenter) { outcome in
          switch outcome {
          case .success(let found): .preparedQuery(PreparedQueryAnswer(found))
          case .failure(.notFound): .notFound
          case .failure(.template(let reason)): .failed(.invalid(reason))
          }
        })
    }
  }

  // MARK: Queries

  /// Queries the agent's cache if the options allow it.
  private func askCached<Query: CacheableQuery>(
    _ query: Query, _ datacenter: String, _ options: CatalogReadOptions, _ loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void,
    _ transform: @escaping @Sendable (Query.Reply) -> CatalogAnswer
  ) {
    guard options.useCache, let cache else { return ask(query, datacenter, options, loop, completion, transform) }
    let read = readOptions(datacenter, options, isStale: true)
    cache.read(query, read, on: loop) { completion(self.answer($0, datacenter, transform)) }
  }

  private func ask<Query: ReadQuery>(
    _ query: Query, _ datacenter: String, _ options: CatalogReadOptions, _ loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void,
    _ transform: @escaping @Sendable (Query.Reply) -> CatalogAnswer
  ) {
    let read = readOptions(datacenter, options, isStale: options.allowStale || options.useCache)
    let maxStale = options.maxStale.wholeMilliseconds
    backend.query(query, read, on: loop) { result in
      switch result {
      case .success(let answer) where read.consistency == .stale && answer.lastContactMilliseconds > maxStale:
        // Too old: query the leader.
        let read = self.readOptions(datacenter, options, isStale: false)
        self.backend.query(query, read, on: loop) { completion(self.answer($0, datacenter, transform)) }
      default:
        if case .success(let answer) = result, answer.lastContactMilliseconds > 5000 {
          MetricsRegistry.shared.counter("dns.stale_queries").increment()
        }
        completion(self.answer(result, datacenter, transform))
      }
    }
  }

  private func readOptions(_ datacenter: String, _ read: CatalogReadOptions, isStale: Bool) -> QueryOptions {
    var options = QueryOptions(in: read.scope)
    // The name was looked up in lower case.
    if !datacenter.isEmpty {
      options.datacenter = backend.datacenters.first { $0.lowercased() == datacenter } ?? datacenter
    }
    options.token = read.token ?? token()
    options.consistency = isStale ? .stale : .leaseBased
    options.mayStream = read.useCache || read.maxStale >= AgentCache.leastMaxStale.duration
    return options
  }

  private func answer<Reply>(
    _ result: Result<Answer<Reply>, ServerError>, _ datacenter: String, _ transform: (Reply) -> CatalogAnswer
  ) -> CatalogAnswer {
    switch result {
    case .success(let answer):
      let found = transform(answer.value)
      if case .instances(let instances) = found, instances.isEmpty { foundNothing() }
      return answer.lastGoodAge == nil ? found : .lastGood(found)
    case .failure(.noPathToDatacenter) where !isKnown(datacenter): return .notFound
    case .failure(.permissionDenied), .failure(.denied): return .notFound
    case .failure(let error):
      if error.isRefusal { foundNothing() }
      return .failed(error)
    }
  }

  private func isKnown(_ datacenter: String) -> Bool {
    datacenter == backend.datacenter.lowercased() || backend.datacenters.contains { $0.lowercased() == datacenter }
  }
}

extension PreparedQueryAnswer {
  fileprivate init(_ found: PreparedQueryResult) {
    let ttl = found.query.dns.ttl
    var place = CatalogPlace(datacenter: found.datacenter, peer: found.peer)
    place.scope = found.query.service.scope
    self.init(
      instances: found.instancesForResponse, service: found.query.service.service,
      ttl: ttl.isEmpty ? nil : GoDuration(ttl).map { .nanoseconds($0.nanoseconds) },
      place: place)
  }
}

extension CatalogLookup {
  /// The scope to look in; nil selects the caller's partition.
  fileprivate var scope: Scope? {
    switch self {
    case .service(let lookup): lookup.place.scope
    case .virtualAddress(_, let place): place.scope
    case .allVirtualAddresses(_, let scope): scope
    case .node(_, let place): place.scope
    case .reverse: nil
    case .preparedQuery, .place: .default
    }
  }
}
