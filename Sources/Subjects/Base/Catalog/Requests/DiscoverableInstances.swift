import Model

extension [ServiceInstance] {
  /// The positions of the instances that discovery names, and whether failing ones are among them.
  ///
  /// When most checks of a service fail at once, the checks or the network are a likelier cause than the instances, and the few
  /// that are left could not carry the load. The highest `DiscoveryThreshold` of the instances says how few that is. Instances
  /// in maintenance were taken out on purpose, so they neither count nor return.
  package func discoverable(onlyPassing: Bool) -> (positions: [Int], isDegraded: Bool) {
    let healthy = indices.filter { self[$0].checks.areHealthy(onlyPassing: onlyPassing) }
    guard let percent = lazy.compactMap({ $0.service.value.discoveryThreshold?.percent }).max() else {
      return (healthy, false)
    }
    let serving = indices.filter { !self[$0].isInMaintenance }
    let isDegraded = serving.count > healthy.count && (healthy.isEmpty || healthy.count * 100 < percent * serving.count)
    return (isDegraded ? serving : healthy, isDegraded)
  }

  /// The instances that service discovery returns for each service, in a list that is ordered by service.
  var passingOfEachService: [ServiceInstance] {
    var result: [ServiceInstance] = []
    var rest = self[...]
    while let name = rest.first?.service.value.service {
      let instances = Array(rest.prefix { $0.service.value.service.isSameName(as: name) })
      result += instances.discoverable(onlyPassing: true).positions.map { instances[$0] }
      rest = rest.dropFirst(instances.count)
    }
    return result
  }
}

extension ServiceInstance {
  fileprivate var isInMaintenance: Bool {
    CheckStatus.aggregate(checks.map(\.value)) == .maintenance
      || checks.contains(where: \.value.isMaintenanceAtPeer)
  }
}
