package import Model
import ProconsulBaseSubjects

/// What an agent knows without the servers, and corrects their last answers with. A value.
package struct FirstHand: Sendable, Equatable {
  package var nodeName = ""
  /// "" for the default. Nodes of other partitions may have the same names.
  package var partition = ""
  /// The folded ids of the agent's own instances.
  package var serviceIDs: [Scope: Set<String>] = [:]
  package var checks: [HealthCheck] = []
  /// By the folded name of a node: whether gossip has it as alive. It has no entry for those that it does not know.
  package var members: [String: Bool] = [:]

  package init() {}

  /// - Parameter hasChecks: false for the instances of the catalog's routes.
  /// - Returns: nil if nothing has to be corrected.
  func correct<Reply>(_ reply: Reply, hasChecks: Bool) -> Reply? {
    if let instances = reply as? [ServiceInstance] {
      let corrected = correct(instances, hasChecks: hasChecks)
      return corrected == instances ? nil : corrected as? Reply
    }
    if let checks = reply as? [Row<HealthCheck>] {
      let corrected = checks.compactMap { correct(withOwn: $0) }.map { correct(withGossip: $0) }
      return corrected == checks ? nil : corrected as? Reply
    }
    guard case .success(var result)? = reply as? Result<PreparedQueryResult, PreparedQueryError>, result.failovers == 0
    else { return nil }
    // Which checks the query ignores is not known here, so only those that have become critical since count.
    let instances = result.instances
    let critical = Set(instances.flatMap(\.checks).filter(\.isCritical).map { [$0.value.node, $0.value.checkID] })
    result.instances = correct(instances, hasChecks: true).filter { instance in
      instance.checks.allSatisfy { !$0.isCritical || critical.contains([$0.value.node, $0.value.checkID]) }
    }
    return result.instances == instances
      ? nil : Result<PreparedQueryResult, PreparedQueryError>.success(result) as? Reply
  }

  /// An agent that is cut off sees all others as failed, so gossip never takes the last healthy instance of a service.
  private func correct(_ instances: [ServiceInstance], hasChecks: Bool) -> [ServiceInstance] {
    let own = instances.compactMap { correct(withOwn: $0, hasChecks: hasChecks) }
    let gossiped = own.map { instance in
      var instance = instance
      instance.checks = instance.checks.map { correct(withGossip: $0) }
      return instance
    }
    let served = Set(gossiped.filter { $0.checks.areHealthy(onlyPassing: false) }.map(\.service.value.service))
    return zip(own, gossiped).map { served.contains($0.service.value.service) ? $1 : $0 }
  }

  private func correct(withOwn instance: ServiceInstance, hasChecks: Bool) -> ServiceInstance? {
    guard instance.node.value.peerName.isEmpty, instance.node.value.partition == partition,
      instance.node.value.node.isSameName(as: nodeName)
    else {
      return instance
    }
    let id = instance.service.value.id
    let scope = instance.service.value.scope
    guard serviceIDs[scope]?.contains(id.folded) == true else { return nil }
    guard hasChecks else { return instance }
    var instance = instance
    instance.checks = instance.checks.compactMap { correct(withOwn: $0) }
    let known = Set(instance.checks.map(\.value.checkID))
    let added = checks.filter {
      !known.contains($0.checkID) && ($0.serviceID.isEmpty || ($0.serviceID.isSameName(as: id) && $0.scope == scope))
    }
    instance.checks += added.map { Row($0) }
    return instance
  }

  /// Nil for a check that the agent no longer has.
  private func correct(withOwn row: Row<HealthCheck>) -> Row<HealthCheck>? {
    let check = row.value
    guard check.peerName.isEmpty, check.scope.partitionOrEmpty == partition, check.node.isSameName(as: nodeName),
      !check.belongsToServers
    else { return row }
    guard let own = checks.first(where: { $0.checkID == check.checkID && $0.scope == check.scope }) else { return nil }
    return row.with(status: own.status, output: own.output)
  }

  private func correct(withGossip row: Row<HealthCheck>) -> Row<HealthCheck> {
    guard row.value.checkID == CheckID.serfHealth, row.value.peerName.isEmpty,
      row.value.scope.partitionOrEmpty == partition,
      let isAlive = members[row.value.node.folded]
    else { return row }
    return row.with(
      status: (isAlive ? CheckStatus.passing : .critical).rawValue,
      output: "Gossip has the node as \(isAlive ? "alive" : "failed or gone"), and no server answers.")
  }
}

extension Row<HealthCheck> {
  fileprivate var isCritical: Bool { value.health == .critical }

  /// Another output alone is no correction: it would wake blocking queries with each run of a check.
  fileprivate func with(status: String, output: String) -> Row<HealthCheck> {
    guard status != value.status else { return self }
    var check = value
    check.status = status
    check.output = output
    return Row(check)
  }
}
