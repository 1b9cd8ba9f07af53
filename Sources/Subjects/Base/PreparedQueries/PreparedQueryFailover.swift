import Model
package import NIOCore
package import ProconsulKernel

extension Backend {
  package typealias PreparedQueryOutcome = Result<PreparedQueryResult, PreparedQueryError>

  /// Executes a prepared query. If it finds no healthy instance, tries the failover targets in order until one has some.
  package func execute(
    _ query: PreparedQueryExecute, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<PreparedQueryOutcome>, ServerError>) -> Void
  ) {
    self.query(query, options, on: loop) { result in
      guard case .success(let response) = result, case .success(let found) = response.value, found.instances.isEmpty
      else {
        return completion(result)
      }
      let targets = FailoverTargets(found.failover, datacenters: self.datacenters, own: query.datacenter).list
      let search = FailoverSearch(
        response: response, found: found, targets: targets[...], options: options, limit: query.limit,
        connect: query.connect)
      self.resume(search, on: loop, completion)
    }
  }

  private func resume(
    _ search: FailoverSearch, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<PreparedQueryOutcome>, ServerError>) -> Void
  ) {
    var search = search
    guard search.found.instances.isEmpty, let target = search.targets.popFirst() else {
      return completion(.success(search.response))
    }
    search.found.failovers += 1
    var options = search.options
    options.datacenter = target.datacenter
    let next = search
    query(search.query(for: target), options, on: loop) { result in
      var search = next
      // An unreachable target counts as empty.
      if case .success(let response) = result { search.take(response) }
      self.resume(search, on: loop, completion)
    }
  }
}

extension PreparedQueryExecute {
  package func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion:
      @escaping @Sendable (Result<Answer<Result<PreparedQueryResult, PreparedQueryError>>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    var query = self
    query.datacenter = options.datacenter.isEmpty ? backend.datacenter : options.datacenter
    backend.execute(query, options, on: loop, completion)
    return nil
  }

  package var storedName: (method: String, arguments: [UInt8]) {
    var query = self
    query.source = QuerySource()
    return (Self.method, query.request.messagePack)
  }

  /// Ignores the order of the instances, which differs in each execution.
  package static func fingerprint(_ reply: Result<PreparedQueryResult, PreparedQueryError>) -> Int {
    guard case .success(var result) = reply else { return 0 }
    result.instances.sort { ($0.node.value.node, $0.service.value.id) < ($1.node.value.node, $1.service.value.id) }
    return stored(.success(result)).hashValue
  }

  /// The agent does not know the query's definition. It therefore adds only instances that resemble one of its own
  /// instances in the result, and ignores the checks that were already critical in the result.
  package func corrected(_ reply: Result<PreparedQueryResult, PreparedQueryError>, by knowledge: LocalKnowledge)
    -> Result<
      PreparedQueryResult, PreparedQueryError
    >?
  {
    guard case .success(var result) = reply, result.failovers == 0 else { return nil }
    let own = result.instances.filter { knowledge.isOwn($0.node.value) }.map(\.service.value)
    let ignored = Set(result.instances.flatMap(\.checks).map(\.value).filter { $0.health == .critical }.map(\.checkID))
    let corrected = knowledge.correct(result.instances) { instance in
      let new = instance.service.value
      return own.contains {
        $0.service == new.service && ($0.id == new.id || ($0.tags == new.tags && $0.meta == new.meta))
      }
    }
    guard let healthy = corrected?.filter({ $0.checks.areHealthy(onlyPassing: false, ignoring: Array(ignored)) }) else {
      return nil
    }
    result.instances = limit > 0 ? Array(healthy.prefix(limit)) : healthy
    return .success(result)
  }
}

/// The failover targets of a query.
struct FailoverTargets {
  let list: [QueryFailoverTarget]

  /// - Parameters:
  ///   - datacenters: all that are known, nearest first.
  ///   - own: the datacenter that had no results.
  init(_ failover: QueryFailoverOptions, datacenters: [String], own: String) {
    let known = Set(datacenters)
    if !failover.targets.isEmpty {
      list = failover.targets.filter { $0.datacenter.isEmpty || known.contains($0.datacenter) }
      return
    }
    // One definition may serve all datacenters, and so list this one.
    var seen: Set = [own]
    let nearest = datacenters.filter { $0 != own }.prefix(max(failover.nearestN, 0))
    let named = failover.datacenters.filter(known.contains)
    list = (nearest + named).filter { seen.insert($0).inserted }.map { datacenter in
      var target = QueryFailoverTarget()
      target.datacenter = datacenter
      return target
    }
  }
}

/// A failover in progress.
private struct FailoverSearch: Sendable {
  var response: Answer<Result<PreparedQueryResult, PreparedQueryError>>
  var found: PreparedQueryResult { didSet { response.value = .success(found) } }
  var targets: ArraySlice<QueryFailoverTarget>
  let options: QueryOptions
  let limit: Int
  let connect: Bool

  func query(for target: QueryFailoverTarget) -> PreparedQueryExecuteRemote {
    var query = found.query
    query.service.scope = query.service.scope.changed(namespace: target.namespace, partition: target.partition)
    query.service.peer = target.peer
    return PreparedQueryExecuteRemote(query, limit: limit, connect: connect)
  }

  mutating func take(_ other: Answer<PreparedQueryResult>) {
    found.instances = other.value.instances
    found.isShuffled = other.value.isShuffled
    found.datacenter = other.value.datacenter
    found.peer = other.value.peer
    if !found.instances.isEmpty { found.query.service.scope = other.value.query.service.scope }
    response.isFiltered = response.isFiltered || other.isFiltered
  }
}
