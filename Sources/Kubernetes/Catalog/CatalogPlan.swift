import Basics
import Model
import ProconsulMeshRules

/// The instances that the catalog should have for a Kubernetes cluster, and the writes needed to reach that state.
struct CatalogPlan {
  typealias Instances = [CatalogInstance.Key: CatalogInstance]

  /// The maximum number of manual virtual IPs per service. The servers reject more.
  private static let virtualIPMax = 8

  private(set) var instances: Instances = [:]
  private(set) var nodeAddresses: [String: String] = [:]
  /// The cluster IPs that lead to all pods of each service of the mesh, sorted.
  private(set) var virtualIPs: [ServiceName: [String]] = [:]
  /// The reasons why objects are omitted or left unchanged, by object name.
  private(set) var problems: [String: String] = [:]

  private let present: Instances

  /// An object with a wrong annotation keeps what it has registered, so that a typing error takes down nothing that runs.
  init(
    pods: [MeshPod], services: [KubernetesService], gateways: [GatewayDefinition] = [], sync: ServiceSync?,
    present: Instances, cluster: String, allowsNamedPorts: Bool = true
  ) {
    self.present = present
    let presentByPod = Dictionary(grouping: present.values) { $0.service.meta[.podUID] }
    // Where two pods would have the same id, the older one keeps it.
    let oldestFirst = pods.filter { !$0.address.isEmpty }.sorted { ($0.createdAt, $0.uid) < ($1.createdAt, $1.uid) }
    for pod in oldestFirst { nodeAddresses[pod.node] = pod.hostAddress.isEmpty ? pod.address : pod.hostAddress }
    addSidecars(
      oldestFirst.filter { $0.gatewayAccount == nil }, ServiceIndex(services), presentByPod, cluster: cluster,
      allowsNamedPorts: allowsNamedPorts)
    for pod in oldestFirst where pod.gatewayAccount != nil {
      // The Gateways may not be listed yet.
      let gateway = gateways.first { $0.namespace == pod.namespace && $0.account == pod.gatewayAccount }
      let instances = gateway.map { [$0.instance(of: pod, services: services, cluster: cluster)] }
      add(instances ?? pod.keeping(presentByPod[pod.uid]), of: "Pod \(pod.namespace)/\(pod.name)")
    }
    guard let sync else { return }
    nodeAddresses[sync.node] = "127.0.0.1"
    let synced = Dictionary(grouping: present.values.filter { $0.node == sync.node }) {
      [$0.service.meta[.namespace], $0.service.meta[.serviceName]]
    }
    for service in services {
      let owner = "Service \(service.namespace)/\(service.name)"
      switch service.sync {
      case .success(let options): add(sync.instances(of: service, options, cluster: cluster), of: owner)
      case .failure(let problem):
        problems[owner] = problem.description
        add(synced[[service.namespace, service.name]] ?? [], of: owner)
      }
    }
  }

  /// - Parameter backends: nil keeps the backends that are already registered.
  mutating func add(_ backends: [String: PlainBackend]?, _ placement: Placement, cluster: String) {
    let node = placement.backendNode
    nodeAddresses[node] = "127.0.0.1"
    let wanted = backends?.values.flatMap { $0.instances(placement, cluster: cluster) }
    add(wanted ?? present.values.filter { $0.node == node }, of: "the backends of Gateways")
  }

  /// Gives each virtual service the cluster IP of its Service, unless the address leads to pods, or would then lead to
  /// pods that the Service does not select.
  mutating func add(_ virtual: Set<VirtualService>, services: [KubernetesService], pods: [MeshPod]) {
    if virtual.isEmpty { return }
    let names = Dictionary(virtual.map { ($0.key, $0.name) }) { first, _ in first }
    let serving = instances.values.filter { $0.isProxy && !$0.service.isCallerOnly }
    let routed = Set(serving.flatMap(\.service.taggedAddresses.values).map(\.address))
    let sidecars = Dictionary(grouping: serving, by: \.meshName)
    let podsByUID = Dictionary(pods.map { ($0.uid, $0) }) { first, _ in first }
    for service in services.sorted(by: { $0.key < $1.key }) where !service.isIgnored {
      guard let name = names[service.key], let address = service.clusterIPv4, !routed.contains(address) else {
        continue
      }
      let own = (sidecars[name] ?? []).compactMap { podsByUID[$0.service.meta[.podUID] ?? ""] }
      guard own.allSatisfy({ $0.namespace == service.namespace && service.selects($0.labels) }) else { continue }
      virtualIPs[name] = Array((virtualIPs[name, default: []] + [address]).sorted().prefix(Self.virtualIPMax))
    }
  }

  private mutating func addSidecars(
    _ pods: [MeshPod], _ index: ServiceIndex, _ presentByPod: [String?: [CatalogInstance]], cluster: String,
    allowsNamedPorts: Bool
  ) {
    var members: [String: ServiceRouting.Member] = [:]
    var routed: [String: Set<String>] = [:]
    for pod in pods {
      routed[pod.uid] = Set((presentByPod[pod.uid] ?? []).flatMap(\.service.taggedAddresses.values).map(\.address))
      switch pod.options {
      case .success(let options):
        members[pod.uid] = ServiceRouting.Member(pod: pod, options: options, selecting: index.selecting(pod))
      case .failure(let problem): problems["Pod \(pod.namespace)/\(pod.name)"] = problem.description
      }
    }
    let routing = ServiceRouting(Array(members.values), routed: routed, allowsNamedPorts: allowsNamedPorts)
    problems.merge(routing.problems) { first, _ in first }
    for pod in pods {
      var instances = pod.keeping(presentByPod[pod.uid])
      if let member = members[pod.uid], let routes = routing.routes[pod.uid] {
        instances = pod.instances(member, routes, cluster: cluster)
      }
      add(instances, of: "Pod \(pod.namespace)/\(pod.name)")
    }
    addVirtualIPs()
  }

  /// A virtual IP leads to all instances of a service. Earlier releases route no other cluster IP than these and the
  /// tagged address `virtual`.
  private mutating func addVirtualIPs() {
    let serving = instances.values.filter { $0.isProxy && !$0.service.isCallerOnly }
    for (name, sidecars) in Dictionary(grouping: serving, by: \.meshName) {
      let first = sidecars[0].service.taggedAddresses.compactMap { PodAddress(tag: $0.key, $0.value) }
      let shared = first.filter { pod in
        !pod.service.isEmpty && sidecars.allSatisfy { PodAddress.service(pod.service, leadsTo: $0.service) }
      }
      if !shared.isEmpty { virtualIPs[name] = Array(Set(shared.map(\.address)).sorted().prefix(Self.virtualIPMax)) }
    }
  }

  private mutating func add(_ new: [CatalogInstance], of owner: String) {
    if let taken = new.first(where: { instances[$0.key] != nil }) {
      problems[owner] = "another pod of the same name on node \(taken.node) has the id \(taken.service.id)"
      return
    }
    for instance in new { instances[instance.key] = instance }
  }

  /// In two rounds: callers learn of instances that became ready before they lose those that no longer are.
  var registrations: [[CatalogInstance]] {
    let changed = instances.values.filter { present[$0.key] != $0 }
    let ready = changed.filter(\.isReady)
    let notReady = changed.filter { !$0.isReady }
    return [ready, notReady]
  }

  var removals: [CatalogInstance] { present.values.filter { instances[$0.key] == nil } }
}
