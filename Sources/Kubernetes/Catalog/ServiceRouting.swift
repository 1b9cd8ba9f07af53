import Model
import ProconsulMeshRules

/// Decides to which pods and ports each Service leads in the mesh.
struct ServiceRouting {
  /// A pod whose annotations are valid.
  struct Member {
    let pod: MeshPod
    let options: PodOptions
    /// The Services that select it, sorted by name.
    let selecting: [KubernetesService]

    var meshName: ServiceName { ServiceName(options.service ?? "", in: pod.scope) }
  }

  /// How a pod is reached.
  struct Routes {
    let ports: PodPorts
    var addresses: [PodAddress] = []
  }

  /// What the pods behind one cluster IP must have in common: a caller verifies one identity, and asks for one port name.
  private struct Destination: Hashable {
    let service: ServiceName
    let addresses: [PodAddress]

    var order: String { ([service.label] + addresses.map(\.tag)).joined(separator: " ") }
  }

  /// By the pod's UID.
  private(set) var routes: [String: Routes] = [:]
  /// By object name.
  private(set) var problems: [String: String] = [:]

  /// - Parameter routed: the addresses at which each pod is already reached, by its UID.
  init(_ members: [Member], routed: [String: Set<String>], allowsNamedPorts: Bool) {
    // A Service may select a worker along with the pods that have its port. Then the worker gets no calls.
    let served = Set(
      members.filter(\.pod.readiness.isReady).flatMap { member in member.services.filter(member.declares).map(\.key) })
    var candidates: [String: [Destination: [MeshPod]]] = [:]
    for member in members {
      let services = member.services.filter { member.declares($0) || !served.contains($0.key) }
      let ports = PodPorts(of: member.pod, member.options, behind: services, allowsSeveral: allowsNamedPorts)
      let isDialed = services.contains(where: \.isHeadless) && member.options.isTransparent == true
      routes[member.pod.uid] = Routes(ports: ports, addresses: isDialed ? member.ownAddresses(ports) : [])
      warnIfNoServiceLeadsToDefault(of: ports, member, services)
      for service in services where !ports.all.isEmpty && !member.pod.targets(of: service).isEmpty {
        let addresses = member.addresses(of: service, ports)
        if addresses.isEmpty { continue }
        candidates[service.key, default: [:]][Destination(service: member.meshName, addresses: addresses), default: []]
          .append(member.pod)
      }
    }
    for (service, groups) in candidates.sorted(by: { $0.key < $1.key }) { choose(among: groups, for: service, routed) }
  }

  /// Routers, splitters and resolvers apply only to the default port, so they would be stored and have no effect.
  private mutating func warnIfNoServiceLeadsToDefault(
    of ports: PodPorts, _ member: Member, _ services: [KubernetesService]
  ) {
    let targets = services.flatMap(member.pod.targets)
    guard let own = services.first(where: { $0.name == member.options.service && $0.clusterIPv4 != nil }),
      !targets.isEmpty, targets.allSatisfy({ !ports.name(of: $0).isEmpty })
    else { return }
    problems["Service \(own.key)"] =
      "it does not lead to the first port of its pods, so routers, splitters and resolvers do not apply to its traffic; "
      + "name the target port first in the pods' annotation connect-service-port"
  }

  /// Leads a cluster IP to the pods of which most are ready, so that a rollout that changes them fails no call.
  private mutating func choose(
    among groups: [Destination: [MeshPod]], for service: String, _ routed: [String: Set<String>]
  ) {
    let ranked = groups.map { destination, pods in
      let isRouted = pods.contains { routed[$0.uid]?.contains(destination.addresses[0].address) == true }
      let rank = 2 * pods.count(where: \.readiness.isReady) + (isRouted ? 1 : 0)
      return (rank: rank, destination: destination, pods: pods)
    }
    // While a rollout adds sidecars, the old pods serve until a new pod is ready.
    guard let best = ranked.max(by: { ($0.rank, $1.destination.order) < ($1.rank, $0.destination.order) }),
      best.rank > 0
    else { return }
    for pod in best.pods { routes[pod.uid]?.addresses += best.destination.addresses }
    let names = Set(groups.keys.map(\.service.label))
    if names.count > 1 {
      problems["Service \(service)"] =
        "it selects the pods of the services \(names.sorted().joined(separator: ", ")), but callers in the mesh reach "
        + "only those of \(best.destination.service.label); give the pods one service account, or each account a Service"
    } else if groups.count > 1 {
      problems["Service \(service)"] =
        "its pods name or order their ports differently, so callers in the mesh reach only some of the pods"
    }
  }
}

extension ServiceRouting.Member {
  /// The Services that the pod's annotations admit.
  var services: [KubernetesService] {
    selecting.filter { [nil, $0.name].contains(options.kubernetesService) }
  }

  /// Whether the pod says that it has a port to which the Service leads.
  fileprivate func declares(_ service: KubernetesService) -> Bool {
    options.listsPorts
      || pod.targets(of: service).contains { number in pod.containerPorts.contains { $0.port == number } }
  }

  /// Empty for a Service without an IPv4 cluster IP.
  fileprivate func addresses(of service: KubernetesService, _ ports: PodPorts) -> [PodAddress] {
    guard let clusterIP = service.clusterIPv4 else { return [] }
    let each = service.ports.filter(\.isTCP).map {
      PodAddress(service: service.key, clusterIP, port: $0.port, portName: ports.name(of: pod.number(of: $0)))
    }
    return [PodAddress(service: service.key, clusterIP)] + each.filter { !$0.portName.isEmpty }
  }

  /// Callers reach the ports that are excluded from redirection without the sidecar.
  fileprivate func ownAddresses(_ ports: PodPorts) -> [PodAddress] {
    ports.all.filter { !options.excludedInboundPorts.contains($0.port) }.map {
      PodAddress(pod.address, port: $0.port, portName: ports.name(of: $0.port))
    }
  }
}
