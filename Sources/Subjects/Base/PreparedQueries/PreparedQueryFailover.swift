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
    var seen: Set<String> = []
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
    query.service.peer = target.peer
    return PreparedQueryExecuteRemote(query, limit: limit, connect: connect)
  }

  mutating func take(_ other: Answer<PreparedQueryResult>) {
    found.instances = other.value.instances
    found.datacenter = other.value.datacenter
    found.peer = other.value.peer
    response.isFiltered = response.isFiltered || other.isFiltered
  }
}
