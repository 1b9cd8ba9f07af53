package import Model
package import ProconsulStore

extension StateSnapshot {
  /// The instances of a service with the checks of their nodes and their own, sorted by node and id.
  ///
  /// - Parameters:
  ///   - tags: instances must have all of these, ignoring case.
  ///   - connect: returns the instances that provide the service in the mesh instead; tags are ignored then.
  package func healthServiceNodes(
    _ name: String, peer: String = "", tags: [String] = [], connect: Bool = false
  ) -> QueryResult<[ServiceInstance]> {
    let service = ServiceKey(name, peer: peer)
    if connect { return connectNodes(service, checks: true) }
    let index = IndexName.service(service)
    let find = { complete(instances(of: service, Schemas.ServiceIndex.name), checks: true) }
    let row = tables.index[exact: index]
    let all = row?.cached(find) ?? find()
    let ownIndex = all.isEmpty ? 0 : row?.value ?? 0
    return QueryResult(
      index: ownIndex > 0 ? ownIndex : serviceIndex(service, exists: !all.isEmpty, checks: true),
      value: tags.isEmpty ? all : all.filter { $0.service.value.has(tags: tags) }, watch: [.index(index)])
  }

  /// The checks of all instances of a service, sorted by node and id.
  package func checks(service: String, peer: String = "") -> QueryResult<[Row<HealthCheck>]> {
    let service = ServiceKey(service, peer: peer)
    let index = IndexName.service(service)
    // The result also changes without a change of any check, when an instance gets another name.
    let own = serviceIndex(service, exists: tables.index[exact: index] != nil, checks: true)
    return QueryResult(index: max(checkIndex(peer), own), value: checksOfInstances(service), watch: [.index(index)])
  }

  private func checkIndex(_ peer: String) -> UInt64 { tables.index(of: IndexName.of(peer, IndexName.checks)) }

  private func checksOfInstances(_ service: ServiceKey) -> [Row<HealthCheck>] {
    var result: [Row<HealthCheck>] = []
    var node = ""
    var start = 0
    for entry in instances(of: service, Schemas.ServiceIndex.name) where !entry.checks.isEmpty {
      if entry.nodeName != node {
        node = entry.nodeName
        start = result.count
      }
      let isFirst = result.count == start
      result += entry.checks
      // The checks of several instances on one node are merged, sorted by id.
      if !isFirst {
        result[start...].sort { Key.of($0.value.checkID).lexicographicallyPrecedes(Key.of($1.value.checkID)) }
      }
    }
    return result
  }

  /// The checks of a node and all its services, sorted by id.
  package func checks(node: String, peer: String = "") -> QueryResult<[Row<HealthCheck>]> {
    let node = NodeKey(node, peer: peer)
    return QueryResult(
      index: checkIndex(peer), value: Array(tables.checks.rows.values(prefix: node.prefix)), watch: [.nodeChecks(node)])
  }

  /// All checks with a status, or with `any`, sorted by node and id.
  package func checks(state: String, peer: String = "") -> QueryResult<[Row<HealthCheck>]> {
    let status = state.folded
    let all = tables.checks.rows.values(prefix: .of(peer, closed: true))
    let rows =
      switch status {
      case "any": Array(all)
      case CheckStatus.passing.rawValue: all.filter { $0.value.status == CheckStatus.passing.rawValue }
      default: Array(tables.checks.index(Schemas.CheckIndex.status).values(prefix: .of(peer, status, closed: true)))
      }
    return QueryResult(
      index: checkIndex(peer), value: rows,
      watch: [status == "any" ? .checks(peer: peer.folded) : .checkStatus(status, peer: peer.folded)])
  }
}
