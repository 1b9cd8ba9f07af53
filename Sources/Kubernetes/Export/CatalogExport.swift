import ProconsulSystem
import Basics
import Model

/// The Services and EndpointSlices that represent the services of the catalog. It does no I/O.
struct CatalogExport {
  /// An instance of the catalog.
  struct Instance: Sendable, Equatable {
    let service: String
    let address: String
    /// The ports by name. "default" is the port for callers that do not name one.
    let ports: [String: Int]
    let isHealthy: Bool

    var family: String { IPAddress(address)?.isIPv4 == true ? "IPv4" : "IPv6" }

    /// The instances on a node from `/v1/internal/ui/nodes`, except proxies and instances that this cluster has
    /// registered.
    static func all(on node: Dynamic, cluster: String) -> [Instance] {
      guard node.text("PeerName").isEmpty, !node.text("Node").hasPrefix(Placement.backendNodePrefix) else { return [] }
      let failing = Set(node.items("Checks").filter { $0.text("Status") == "critical" }.map { $0.text("ServiceID") })
      let foreign = node.items("Services").filter {
        $0.text("Kind").isEmpty && $0.texts("Meta")[MetaKey.cluster.rawValue] != cluster
      }
      return foreign.map { service in
        var ports = ["default": service.integer("Port") ?? 0]
        for named in service.items("Ports") {
          ports[named["Default"] == true ? "default" : CatalogExport.label(named.text("Name"))] = named.integer("Port")
        }
        return Instance(
          service: service.text("Service"),
          address: service.text("Address").isEmpty ? node.text("Address") : service.text("Address"),
          ports: ports.filter { $0.value > 0 }, isHealthy: failing.isDisjoint(with: ["", service.text("ID")]))
      }
    }
  }

  /// The annotation that holds the service's name in the catalog.
  static let annotation = Annotations.prefix + "catalog-service"
  /// The maximum number of endpoints in one slice. The API server rejects more.
  private static let endpointsMax = 1000

  private(set) var services: [KubernetesObject] = []
  /// The EndpointSlices, by the key of their Service.
  private(set) var slices: [String: [KubernetesObject]] = [:]
  /// Why services are left out, by name.
  private(set) var problems: [String: String] = [:]
  private let namespace: String

  /// - Parameter present: the Services that were created earlier.
  init(_ instances: [Instance], prefix: String, namespace: String, present: [KubernetesObject]) {
    self.namespace = namespace
    let former = Dictionary(present.map { ($0.name, $0) }) { first, _ in first }
    let byName = Dictionary(grouping: instances) { $0.service.lowercased() }
    // Skip the names that are reserved for the chart's own Services.
    let exported = byName.keys.filter { !(Self.label(prefix + $0) + "-").hasPrefix("consul-") }
    for (name, claimants) in Dictionary(grouping: exported, by: { Self.label(prefix + $0) }) {
      // A Service keeps representing the same service when another service with a similar name appears.
      let owner = claimants.first { $0 == former[name]?.annotations[Self.annotation] } ?? claimants.min() ?? name
      for other in claimants where other != owner {
        problems[other] = "the Service \(name) already represents \(owner)"
      }
      guard name.isServiceName else {
        problems[owner] = "a Service's name has at most 63 letters, digits and dashes, and begins with a letter"
        continue
      }
      add(name, for: owner, byName[owner] ?? [], replacing: former[name])
    }
  }

  private static func label(_ name: String) -> String {
    String(name.lowercased().map { $0 == "_" || $0 == "." ? "-" : $0 })
  }

  private mutating func add(
    _ name: String, for service: String, _ instances: [Instance], replacing former: KubernetesObject?
  ) {
    checkInvariant(!instances.isEmpty, "an exported service has at least one instance")
    let metadata: Dynamic = [
      "name": .string(name), "namespace": .string(namespace), "annotations": Dynamic(texts: [Self.annotation: service]),
    ]
    let reachable = instances.filter {
      $0.ports["default"] != nil && IPAddress($0.address)?.isReachableFromPods == true
    }
    if reachable.isEmpty {
      let hosts = instances.filter { IPAddress($0.address) == nil }.sorted {
        ($0.isHealthy ? 0 : 1, $0.address) < ($1.isHealthy ? 0 : 1, $1.address)
      }
      guard let host = hosts.first else {
        problems[service] = "no instance has both a port and an address other than loopback"
        return
      }
      services.append(
        KubernetesObject([
          "metadata": metadata, "spec": ["type": "ExternalName", "externalName": .string(host.address.lowercased())],
        ]))
      return
    }
    let ports = Self.ports(of: reachable, keeping: former?.spec.items("ports") ?? [])
    // kube-proxy connects a cluster IP only to endpoints of its own family.
    let families = Set(reachable.map(\.family))
    // A Service's first IP family cannot change, so the Service is deleted now and recreated in the next round.
    if let first = former?.spec.items("ipFamilies").first?.string, !families.contains(first) { return }
    var spec: Dynamic = ["type": "ClusterIP", "ports": Self.json(ports)]
    spec.set("ipFamilyPolicy", families.count == 1 ? "SingleStack" : "PreferDualStack")
    if families.count == 1 { spec.set("ipFamilies", Dynamic(texts: Array(families))) }
    services.append(KubernetesObject(["metadata": metadata, "spec": spec]))
    slices["\(namespace)/\(name)"] = slices(of: name, reachable, ports: Set(ports.keys))
  }

  /// The lowest port number that any instance has for each name. An existing port keeps its number, because callers may
  /// already use it.
  private static func ports(of instances: [Instance], keeping former: [Dynamic]) -> [String: Int] {
    var ports = instances.reduce(into: [String: Int]()) { $0.merge($1.ports, uniquingKeysWith: min) }
    for port in former where ports[port.text("name")] != nil { ports[port.text("name")] = port.integer("port") }
    var taken: Set<Int> = []
    let names = ports.keys.filter(\.isServiceName).sorted { ($0 == "default" ? "" : $0) < ($1 == "default" ? "" : $1) }
    let distinct = names.filter { taken.insert(ports[$0] ?? 0).inserted }
    return ports.filter { distinct.contains($0.key) }
  }

  private static func json(_ ports: [String: Int]) -> Dynamic {
    .array(
      ports.sorted { $0.key < $1.key }.map {
        ["name": .string($0.key), "port": Dynamic(integer: $0.value), "protocol": "TCP"]
      })
  }

  /// Groups instances into slices. All endpoints of a slice have the same ports and address family.
  private func slices(of service: String, _ instances: [Instance], ports: Set<String>) -> [KubernetesObject] {
    struct Shape: Hashable {
      let family: String
      let ports: [String: Int]
    }
    checkInvariant(instances.allSatisfy { IPAddress($0.address) != nil }, "every endpoint has an IP address")
    let groups = Dictionary(grouping: instances) { instance in
      Shape(family: instance.family, ports: instance.ports.filter { ports.contains($0.key) })
    }
    let labels = ["kubernetes.io/service-name": service, "endpointslice.kubernetes.io/managed-by": "proconsul"]
    return groups.flatMap { shape, members in
      let health = Dictionary(members.map { (IPAddress($0.address)?.description ?? "", $0.isHealthy) }) { $0 || $1 }
      let endpoints: [Dynamic] = health.sorted { $0.key < $1.key }.map {
        ["addresses": [.string($0.key)], "conditions": ["ready": .bool($0.value)]]
      }
      return stride(from: 0, to: endpoints.count, by: Self.endpointsMax).map { start in
        let suffix = Identifier.derived(from: "\(shape.family) \(Self.json(shape.ports).json) \(start)").suffix(12)
        return KubernetesObject([
          "metadata": [
            "name": .string("\(service)-\(suffix)"), "namespace": .string(namespace), "labels": Dynamic(texts: labels),
          ],
          "addressType": .string(shape.family), "ports": Self.json(shape.ports),
          "endpoints": .array(Array(endpoints[start...].prefix(Self.endpointsMax))),
        ])
      }
    }
  }
}

extension IPAddress {
  /// Whether pods can reach this address. The API server rejects a slice with an address that they cannot.
  var isReachableFromPods: Bool { !isLoopback && !isLinkLocal && !isUnspecified }
}

extension String {
  /// Whether a Service may have this name (RFC 1035, in lower case).
  var isServiceName: Bool { wholeMatch(of: #/[a-z]([a-z0-9-]{0,61}[a-z0-9])?/#) != nil }
}
