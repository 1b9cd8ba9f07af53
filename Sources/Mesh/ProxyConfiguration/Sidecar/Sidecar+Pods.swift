import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// The addresses of Kubernetes: a Service's cluster IP leads to the pods that the Service selects, and the address of a
/// pod behind a headless Service leads to that pod.
extension ProxySnapshot {
  /// - Parameter whole: the filter chain that leads to all instances of the upstream.
  mutating func addClusterIPs(
    in outline: InstanceOutline, _ parts: ChainParts, _ plan: UpstreamPlan, whole: ListenerChain, of sidecar: Sidecar
  ) -> [OutboundChain] {
    // A custom cluster stands for the default port.
    var portPlan = plan
    portPlan.config.envoyClusterJSON = ""
    return outline.podAddresses.filter { !$0.service.isEmpty }.map { pod in
      var parts = parts
      let isPartial = outline.partialServices.contains(pod.service)
      if isPartial { parts.restrict(toPodsOf: pod.service) }
      var filterChain = whole
      if !pod.portName.isEmpty {
        let filter = isPartial ? PodAddress.filter(of: pod.service) : ""
        filterChain = add(port: pod.portName, parts, portPlan, filter: filter, of: sidecar)
      } else if isPartial {
        filterChain = add(parts, id: parts.prefix + plan.id, plan, of: sidecar)
      }
      return OutboundChain(filterChain, to: [pod.address], port: pod.port)
    }
  }

  mutating func addPodIPs(in outline: InstanceOutline, _ parts: ChainParts, label: String, of sidecar: Sidecar)
    -> [OutboundChain]
  {
    // A connection to the pod's own address is not redirected on its way in, so it must stay plain.
    let others = outline.podAddresses.filter {
      $0.service.isEmpty && $0.address != sidecar.registration.service.address
    }
    let service = parts.chain.service
    return Dictionary(grouping: others) { $0.tag }.sorted { $0.key < $1.key }.map { _, pods in
      var target = DiscoveryTarget()
      target.service = service.name
      target.namespace = service.namespace
      target.partition = service.partition
      target.datacenter = datacenter
      target.connectTimeout = DiscoveryChainCompiler.defaultConnectTimeout
      target.sni =
        pods[0].portName.isEmpty
        ? parts.scope.names.serverName(service, subset: "", datacenter: datacenter)
        : parts.scope.name(ofPort: pods[0].portName, of: service, in: datacenter)
      target.name = target.sni
      return OutboundChain(
        addPassthrough(to: target, parts.scope, label: label), to: pods.map(\.address), port: pods[0].port)
    }
  }
}

extension ChainParts {
  /// - Parameter service: `namespace/name` of a Kubernetes Service.
  fileprivate mutating func restrict(toPodsOf service: String) {
    prefix = "\(service)~"
    for (id, target) in chain.targets
    where target.serviceName == chain.service && target.peer.isEmpty && target.datacenter == scope.datacenter {
      // The filter of a subset takes precedence over the selector.
      let pods = target.subset.filter.isEmpty ? PodAddress.filter(of:) : PodAddress.filter(ofNamespaceOf:)
      narrow(id, by: [pods(service)])
    }
  }

  /// Adds conditions to the filter of a target.
  mutating func narrow(_ target: String, by conditions: [String]) {
    let all = [chain.targets[target]?.subset.filter ?? ""] + conditions
    chain.targets[target]?.subset.filter = all.filter { !$0.isEmpty }.map { "(\($0))" }.joined(separator: " and ")
  }
}

extension ProxySnapshot {
  /// Omits the listeners for metrics and exposed paths that would take a port from the pod's own containers.
  mutating func spare(containerPortsOf proxy: ConnectProxyConfig) {
    let ports = proxy.config[NodeService.containerPortsOption]?.string?.split(separator: ",") ?? []
    for port in ports.compactMap({ Int($0) }) {
      let isMetrics = metricsAddress.hasSuffix(":\(port)")
      guard isMetrics || listeners.contains(where: { $0.isExposedPath && $0.port == port }) else { continue }
      if isMetrics { metricsAddress = "" }
      listeners.removeAll { $0.isExposedPath && $0.port == port }
      problems.append("metrics and exposed paths are not served on port \(port), which a container of the pod has")
    }
  }
}
