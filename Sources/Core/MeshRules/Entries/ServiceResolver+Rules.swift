import Model

extension ServiceResolver: EntryRules {
  func validate() throws(ConfigEntryError) {
    try requireName()
    try checkMeta()
    try checkSubsets()
    try checkRedirect()
    for (subset, failover) in failover.sorted(by: { bytewiseLess($0.key, $1.key) }) {
      try check(failover, of: subset)
    }
    for (field, timeout) in [("ConnectTimeout", connectTimeout), ("RequestTimeout", requestTimeout)] {
      try require(timeout >= .zero, "\(field) '\(timeout.description)' is negative; use 0 or more")
    }
    try checkLocalityPreference(prioritizeByLocality)
    try loadBalancer?.check()
  }

  /// Whether the resolver has this subset; "" is the default one.
  private func has(subset: String) -> Bool { subset.isEmpty || subsets[subset] != nil }

  private func checkSubsets() throws(ConfigEntryError) {
    for (name, subset) in subsets.sorted(by: { bytewiseLess($0.key, $1.key) }) {
      try require(!name.isEmpty, "a subset has an empty name; give it one, such as \"v1\"")
      try require(
        name.isLowercaseLabel,
        "the subset name \(name.goQuoted) cannot be a DNS label; use up to 63 lowercase letters, digits and "
          + "inner dashes")
      if subset.filter.isEmpty { continue }
      do throws(FilterError) {
        try FilterSyntax.check(subset.filter)
      } catch {
        throw ConfigEntryError("the Filter of subset \(name.goQuoted) cannot be parsed: \(error.detail)")
      }
    }
    try require(has(subset: defaultSubset), "DefaultSubset \(defaultSubset.goQuoted) is undefined; add it to Subsets")
  }

  private func checkRedirect() throws(ConfigEntryError) {
    guard let redirect else { return }
    try require(
      failover.isEmpty, "a redirected service never fails over; remove Redirect, or move Failover to its target")
    if !redirect.samenessGroup.isEmpty {
      let others = [redirect.serviceSubset, redirect.partition, redirect.datacenter, redirect.peer]
      return try require(
        others.allSatisfy(\.isEmpty),
        "Redirect: SamenessGroup conflicts with ServiceSubset, Partition, Datacenter and Peer; keep one")
    }
    try require(
      redirect.partition.isEmpty || redirect.peer.isEmpty,
      "Redirect: a target is either in a partition or at a peer; remove Partition or Peer")
    try require(!redirect.isEmptyValue, "Redirect leads nowhere; set a Service or a Datacenter, or remove it")
    if redirect.service.isEmpty {
      try require(
        redirect.serviceSubset.isEmpty,
        "Redirect.ServiceSubset needs the service that it belongs to; set Redirect.Service")
      try require(redirect.peer.isEmpty, "Redirect.Peer needs a service at that peer; set Redirect.Service")
    } else if service(redirect.service, in: redirect.namespace, redirect.partition) == service,
      redirect.datacenter.isEmpty,
      redirect.peer.isEmpty
    {
      try require(
        has(subset: redirect.serviceSubset),
        "Redirect.ServiceSubset \(redirect.serviceSubset.goQuoted) is undefined for "
          + "\(redirect.service.goQuoted); add it to Subsets"
      )
    }
    guard !redirect.peer.isEmpty else { return }
    try require(
      redirect.serviceSubset.isEmpty, "Redirect: a peer's services have no subsets; remove ServiceSubset or Peer")
    try require(
      redirect.datacenter.isEmpty,
      "Redirect: a target is either in a datacenter or at a peer; remove Datacenter or Peer")
  }

  private func check(_ failover: ServiceResolverFailover, of subset: String) throws(ConfigEntryError) {
    let place = "Failover[\(subset.goQuoted)]"
    try require(
      subset == "*" || (!subset.isEmpty && has(subset: subset)),
      "\(place): the key names no subset; add it to Subsets, or use \"*\"")
    try require(
      failover.samenessGroup.isEmpty
        || (failover.targets.isEmpty && failover.datacenters.isEmpty && failover.serviceSubset.isEmpty),
      "\(place): SamenessGroup conflicts with Targets, Datacenters and ServiceSubset; keep one")
    try failover.policy?.check("\(place).Policy")
    var failover = failover
    failover.policy = nil
    try require(
      !failover.isEmptyValue,
      "\(place): the failover leads nowhere; set Targets, or a Service, ServiceSubset or Datacenters")
    try check(subset: failover.serviceSubset, of: service(failover.service, in: failover.namespace, ""), place)
    try require(!failover.datacenters.contains(""), "\(place).Datacenters: a name is empty; remove it")
    guard !failover.targets.isEmpty else { return }
    try require(failover.service.isEmpty, "\(place): Service conflicts with Targets; move it into a target")
    try require(failover.namespace.isEmpty, "\(place): Namespace conflicts with Targets; move it into a target")
    try require(failover.serviceSubset.isEmpty, "\(place): ServiceSubset conflicts with Targets; move it into a target")
    try require(
      failover.datacenters.isEmpty, "\(place): Datacenters conflicts with Targets; add a target for each datacenter")
    for (index, target) in failover.targets.enumerated() { try check(target, "\(place).Targets[\(index)]") }
  }

  private func check(_ target: ServiceResolverFailoverTarget, _ place: String) throws(ConfigEntryError) {
    if target.peer.isEmpty {
      if target.datacenter.isEmpty {
        try check(
          subset: target.serviceSubset, of: service(target.service, in: target.namespace, target.partition), place)
      }
      return
    }
    try require(
      target.partition.isEmpty, "\(place): a target is either in a partition or at a peer; remove Partition or Peer")
    try require(
      target.serviceSubset.isEmpty, "\(place): a peer's services have no subsets; remove ServiceSubset or Peer")
    try require(
      target.datacenter.isEmpty, "\(place): a target is either in a datacenter or at a peer; remove Datacenter or Peer")
  }

  /// Subsets of other services are in their own entries.
  private func check(subset: String, of other: ServiceName, _ place: String) throws(ConfigEntryError) {
    guard other == service else { return }
    try require(
      has(subset: subset),
      "\(place): ServiceSubset \(subset.goQuoted) is undefined for \(name.goQuoted); add it to Subsets")
  }
}

extension FailoverPolicy {
  package static let byLocality = "order-by-locality"

  func check(_ place: String) throws(ConfigEntryError) {
    try require(
      ["", "sequential", Self.byLocality].contains(mode),
      "\(place).Mode is unknown; use sequential or \(Self.byLocality)")
    try require(
      regions.isEmpty || mode == Self.byLocality, "\(place).Regions has no effect in this Mode; use \(Self.byLocality)")
  }
}
