import Model
import ProconsulBaseSubjects

/// A service with its checks counted by status.
struct UIServiceSummary: Record {
  var kind = ServiceKind.typical
  var name = ""
  var datacenter = ""
  var tags: [String] = []
  var nodes: [String] = []
  /// The `external-source` metadata values of the instances.
  var externalSources: [String] = []
  var instanceCount = 0
  var checksPassing = 0
  var checksWarning = 0
  var checksCritical = 0
  var gatewayConfig = UIGatewayConfig()
  /// Whether it has proxies, and all are transparent.
  var transparentProxy = false
  var connectNative = false
  var peerName = ""
  var scope = Scope.default

  static let schema = Schema<UIServiceSummary>("agent.ServiceSummary") {
    $0.field("Kind", \.kind, .omitEmpty)
    $0.field("Name", \.name)
    $0.field("Datacenter", \.datacenter)
    $0.field("Tags", \.tags, .nullWhenEmpty)
    $0.field("Nodes", \.nodes, .nullWhenEmpty)
    $0.field("ExternalSources", \.externalSources, .nullWhenEmpty)
    $0.field("InstanceCount", \.instanceCount)
    $0.field("ChecksPassing", \.checksPassing)
    $0.field("ChecksWarning", \.checksWarning)
    $0.field("ChecksCritical", \.checksCritical)
    $0.field("GatewayConfig", \.gatewayConfig)
    $0.field("TransparentProxy", \.transparentProxy)
    $0.field("ConnectNative", \.connectNative)
    $0.field("PeerName", \.peerName, .omitEmpty)
    $0.scope(\.scope)
  }

  /// One summary per service, sorted by name. A node's checks count once for each service on it; a proxy's checks also
  /// count for its destination service.
  static func summaries(of instances: [ServiceInstance], datacenter: String) -> [UIServiceSummary] {
    var builders: [ServiceName: Builder] = [:]
    for instance in instances {
      // Read fields in place: copying each record would dominate the run time.
      let own = ServiceName(instance.service.value.service, in: instance.service.value.scope)
      builders[own, default: Builder(name: own, datacenter: datacenter)].add(instance)
      guard let name = instance.proxiedService else { continue }
      builders[name, default: Builder(name: name, datacenter: datacenter)].add(proxy: instance)
    }
    return builders.values.map(\.finished).filter { $0.instanceCount > 0 }.sorted { $0.service.precedes($1.service) }
  }

  var service: ServiceName { ServiceName(name, in: scope) }

  /// Summaries of the services behind a gateway. Those without instances have no datacenter.
  ///
  /// - Parameter zone: the datacenter and the domain, as in DNS names.
  static func summaries(of linked: [LinkedInstance], zone: String) -> [UIServiceSummary] {
    let instances = linked.compactMap(\.instance)
    let found = summaries(of: instances, datacenter: instances.first?.node.value.datacenter ?? "")
    let known = Set(found.map(\.service))
    let absent = Set(linked.compactMap(\.link?.service)).subtracting(known).map { name in
      var summary = UIServiceSummary()
      summary.name = name.name
      summary.scope = name.scope
      return summary
    }
    var addresses: [ServiceName: Set<String>] = [:]
    for link in linked.compactMap(\.link) where link.port != 0 {
      let hosts =
        link.hosts.isEmpty
        ? [
          "\(link.service.name).ingress.\(link.service.scope.isDefaultNamespace ? "" : "\(link.service.namespace).")\(zone)"
        ]
        : link.hosts
      addresses[link.service, default: []].formUnion(hosts.map { $0.contains(":") ? $0 : "\($0):\(link.port)" })
    }
    return (found + absent).sorted { $0.service.precedes($1.service) }.map { summary in
      var summary = summary
      summary.gatewayConfig.addresses = addresses[summary.service]?.sorted(by: bytewiseLess) ?? []
      return summary
    }
  }

  private struct NodeCheck: Hashable {
    let node: String
    let id: String
  }

  private struct Builder {
    private var summary = UIServiceSummary()
    private var tags: Set<String> = []
    private var nodes: Set<String> = []
    private var sources: Set<String> = []
    /// Nil without proxies.
    private var areProxiesTransparent: Bool?
    private var countedNodeChecks: Set<NodeCheck> = []

    var name: String { summary.name }

    init(name: ServiceName, datacenter: String) {
      summary.name = name.name
      summary.scope = name.scope
      summary.datacenter = datacenter
    }

    mutating func add(_ instance: ServiceInstance) {
      let row = instance.service
      summary.instanceCount += 1
      summary.kind = row.value.kind
      if !row.value.connect.isEmptyValue, row.value.connect.value.native { summary.connectNative = true }
      tags.formUnion(row.value.tags)
      nodes.insert(instance.node.value.node)
      if let source = row.value.meta["external-source"], !source.isEmpty { sources.insert(source) }
      add(proxy: instance)
    }

    /// Adds the checks and proxy mode of an instance or of its proxy.
    mutating func add(proxy instance: ServiceInstance) {
      let proxy = instance.service.value.proxy
      if instance.service.value.kind == ServiceKind.connectProxy {
        areProxiesTransparent = areProxiesTransparent != false && proxy.value.mode == "transparent"
      }
      for check in instance.checks {
        if check.value.serviceID.isEmpty,
          !countedNodeChecks.insert(NodeCheck(node: check.value.node, id: check.value.checkID)).inserted
        {
          continue
        }
        switch check.value.status {
        case CheckStatus.passing.rawValue: summary.checksPassing += 1
        case CheckStatus.warning.rawValue: summary.checksWarning += 1
        default: summary.checksCritical += 1
        }
      }
    }

    var finished: UIServiceSummary {
      var summary = summary
      summary.transparentProxy = areProxiesTransparent ?? false
      summary.tags = tags.sorted(by: bytewiseLess)
      summary.nodes = nodes.sorted(by: bytewiseLess)
      summary.externalSources = sources.sorted(by: bytewiseLess)
      return summary
    }
  }
}

extension ServiceInstance {
  /// The destination service, if this is a sidecar proxy.
  fileprivate var proxiedService: ServiceName? {
    service.value.kind == ServiceKind.connectProxy
      ? ServiceName(service.value.proxy.value.destinationServiceName, in: service.value.scope) : nil
  }
}

/// A service in the list of all services.
struct UIServiceListing: Record {
  var summary = UIServiceSummary()
  /// Whether the service has a sidecar proxy.
  var connectedWithProxy = false
  var connectedWithGateway = false

  static let schema = Schema<UIServiceListing>("agent.ServiceListingSummary") {
    $0.embed(\.summary)
    $0.field("ConnectedWithProxy", \.connectedWithProxy)
    $0.field("ConnectedWithGateway", \.connectedWithGateway)
  }

  /// The local services, then those of each peer.
  ///
  /// - Parameter links: the services behind each gateway.
  static func listings(
    of instances: [ServiceInstance], _ links: [GatewayService], datacenter: String
  ) -> [UIServiceListing] {
    Dictionary(grouping: instances, by: \.node.value.peerName).sorted { bytewiseLess($0.key, $1.key) }
      .flatMap { peer, instances in
        if peer.isEmpty { return listings(of: instances, links, in: datacenter, peer: "") }
        return listings(of: instances, [], in: instances.first?.node.value.datacenter ?? "", peer: peer)
      }
  }

  private static func listings(
    of instances: [ServiceInstance], _ links: [GatewayService], in datacenter: String, peer: String
  ) -> [UIServiceListing] {
    let proxied = Set(instances.compactMap { $0.proxiedService })
    let linked = Dictionary(grouping: links, by: \.gateway).mapValues { Set($0.map(\.service)).count }
    let behindGateways = Set(links.map(\.service))
    return UIServiceSummary.summaries(of: instances, datacenter: datacenter).map { summary in
      var listing = UIServiceListing()
      listing.summary = summary
      listing.summary.peerName = peer
      listing.summary.gatewayConfig.associatedServiceCount = linked[summary.service] ?? 0
      listing.connectedWithProxy = proxied.contains(summary.service)
      listing.connectedWithGateway = behindGateways.contains(summary.service)
      return listing
    }
  }
}

/// The number of services behind a gateway, or where an ingress gateway offers a service.
struct UIGatewayConfig: Record {
  var associatedServiceCount = 0
  var addresses: [String] = []

  static let schema = Schema<UIGatewayConfig>("agent.GatewayConfig") {
    $0.field("AssociatedServiceCount", \.associatedServiceCount, .omitEmpty)
    $0.field("Addresses", \.addresses, .omitEmpty)
  }
}
