import Basics
import Model
import ProconsulMeshRules

/// The instances that the catalog should have for a Kubernetes cluster, and the writes needed to reach that state.
struct CatalogPlan {
  typealias Instances = [CatalogInstance.Key: CatalogInstance]

  /// The maximum number of cluster IPs per service. The servers reject more.
  private static let virtualIPMax = 8

  private(set) var instances: Instances = [:]
  private(set) var nodeAddresses: [String: String] = [:]
  /// The cluster IPs that lead to each service of the mesh, sorted.
  private(set) var virtualIPs: [ServiceName: [String]] = [:]
  /// The reasons why objects are omitted or left unchanged, by object name.
  private(set) var problems: [String: String] = [:]

  private let present: Instances

  /// An object with a wrong annotation keeps what it has registered, so that a typing error takes down nothing that runs.
  init(
    pods: [MeshPod], services: [KubernetesService], gateways: [GatewayDefinition] = [], sync: ServiceSync?,
    present: Instances, cluster: String
  ) {
    self.present = present
    let presentByPod = Dictionary(grouping: present.values) { $0.service.meta[.podUID] }
    // Where two pods would have the same id, the older one keeps it.
    let oldestFirst = pods.filter { !$0.address.isEmpty }.sorted { ($0.createdAt, $0.uid) < ($1.createdAt, $1.uid) }
    for pod in oldestFirst { nodeAddresses[pod.node] = pod.hostAddress.isEmpty ? pod.address : pod.hostAddress }
    addSidecars(oldestFirst.filter { $0.gatewayAccount == nil }, ServiceIndex(services), presentByPod, cluster: cluster)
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

  private mutating func addSidecars(
    _ pods: [MeshPod], _ index: ServiceIndex, _ presentByPod: [String?: [CatalogInstance]], cluster: String
  ) {
    var namesByClusterIP: [String: Set<ServiceName>] = [:]
    for pod in pods {
      let owner = "Pod \(pod.namespace)/\(pod.name)"
      var instances: [CatalogInstance]
      var services = index.selecting(pod)
      switch pod.options {
      case .success(let options):
        let selectedBy = SelectingServices.value(services.map(\.name))
        if let chosen = options.kubernetesService { services = services.filter { $0.name == chosen } }
        instances = pod.instances(options, behind: services, cluster: cluster)
        for place in instances.indices where instances[place].isProxy {
          instances[place].service.meta[SelectingServices.key] = selectedBy
        }
      case .failure(let problem):
        problems[owner] = problem.description
        instances = pod.keeping(presentByPod[pod.uid])
      }
      add(instances, of: owner)
      guard let name = instances.first?.meshName else { continue }
      for address in services.compactMap(\.clusterIPv4) { namesByClusterIP[address, default: []].insert(name) }
    }
    for (address, names) in namesByClusterIP.sorted(by: { $0.key < $1.key }) { addVirtualIP(address, for: names) }
    let ambiguous = Set(namesByClusterIP.filter { $0.value.count > 1 }.keys)
    if !ambiguous.isEmpty { instances = instances.mapValues { $0.without(clusterIPs: ambiguous) } }
  }

  /// - Parameter names: the services of the pods that the cluster IP leads to.
  private mutating func addVirtualIP(_ address: String, for names: Set<ServiceName>) {
    let owner = "cluster IP \(address)"
    guard names.count == 1, let name = names.first else {
      problems[owner] = "its Service selects pods of several services: \(names.map(\.label).sorted())"
      return
    }
    guard virtualIPs[name, default: []].count < Self.virtualIPMax else {
      problems[owner] = "service \(name.label) already has \(Self.virtualIPMax) other cluster IPs"
      return
    }
    virtualIPs[name, default: []].append(address)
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
