import Basics
import Model

/// What the controller knows of a Service.
struct KubernetesService: Sendable, Equatable {
  struct Port: Sendable, Equatable {
    let name: String
    let port: Int
    let nodePort: Int
    /// The target port: a number, or the name of a container's port.
    let target: String
    let isTCP: Bool
    let appProtocol: String
  }

  let name: String
  let namespace: String
  let createdAt: String
  let type: String
  /// Nil for a headless Service.
  let clusterIP: String?
  /// The cluster IPs, one for each IP family.
  let clusterIPs: [String]
  let isHeadless: Bool
  let ports: [Port]
  let externalIPs: [String]
  /// The addresses and names of its load balancers.
  let ingress: [String]
  let selector: [String: String]
  /// Whether its cluster IP must not lead into the mesh.
  let isIgnored: Bool
  /// The catalog name of the service that this Service represents, if it was exported from the catalog.
  let exportedFrom: String?
  let sync: Result<SyncOptions, ObjectProblem>

  init(_ service: KubernetesObject) {
    let spec = service.spec
    name = service.name
    namespace = service.namespace
    createdAt = service.createdAt
    type = spec.text("type")
    clusterIP = IPAddress(spec.text("clusterIP"))?.description
    isHeadless = spec.text("clusterIP") == "None"
    clusterIPs = ([spec.member("clusterIP")] + spec.items("clusterIPs").dropFirst()).compactMap(\.string)
    let ports = spec.items("ports").map {
      Port(
        name: $0.text("name"), port: $0.integer("port") ?? 0, nodePort: $0.integer("nodePort") ?? 0,
        target: $0["targetPort"]?.string ?? String($0.integer("targetPort") ?? $0.integer("port") ?? 0),
        isTCP: ["", "TCP"].contains($0.text("protocol")), appProtocol: $0.text("appProtocol"))
    }
    self.ports = ports
    externalIPs = spec.items("externalIPs").compactMap(\.string)
    ingress = service.status.member("loadBalancer").items("ingress").compactMap { ($0["ip"] ?? $0["hostname"])?.string }
    selector = spec.texts("selector")
    exportedFrom = service.annotations[CatalogExport.annotation]
    isIgnored = service.labels[Annotations.prefix + "service-ignore"] == "true"
    sync = Result { () throws(ObjectProblem) in try SyncOptions(service, ports: ports) }
  }

  /// `namespace/name`
  var key: String { "\(namespace)/\(name)" }
  var clusterIPv4: String? { clusterIP?.contains(":") == false ? clusterIP : nil }

  /// Which of a pod's Services gives it a name: the older one, so that adding a Service renames no pod, or else the one
  /// with the shorter name, such as `pg` beside `pg-headless`.
  static func namesPodsBefore(_ first: Self, _ second: Self) -> Bool {
    (first.createdAt, first.name.count, first.name) < (second.createdAt, second.name.count, second.name)
  }

  func selects(_ labels: [String: String]) -> Bool {
    !isIgnored && !selector.isEmpty && selector.allSatisfy { labels[$0.key] == $0.value }
  }
}

/// Finds the Services in front of a pod without trying all of them.
struct ServiceIndex {
  private struct Label: Hashable {
    let namespace: String
    let key: String
    let value: String
  }

  /// The Services, each indexed by one label of its selector.
  private var services: [Label: [KubernetesService]] = [:]

  init(_ all: [KubernetesService]) {
    for service in all {
      guard let pair = service.selector.max(by: { $0.key < $1.key }) else { continue }
      services[Label(namespace: service.namespace, key: pair.key, value: pair.value), default: []].append(service)
    }
  }

  func selecting(_ pod: MeshPod) -> [KubernetesService] {
    pod.labels.flatMap { services[Label(namespace: pod.namespace, key: $0.key, value: $0.value)] ?? [] }
      .filter { $0.selects(pod.labels) }.sorted { $0.name < $1.name }
  }
}
