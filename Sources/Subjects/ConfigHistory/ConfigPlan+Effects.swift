import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

extension ConfigPlan {
  /// Reports what proxies would do differently, as far as the token may read the services and their intentions.
  mutating func addEffects(of result: StateSnapshot) {
    let preview = MeshPreview(
      from: context.state.in(.default), to: result, changing: steps.map(\.id), datacenter: context.datacenter)
    var isFiltered = false
    func allows(_ permission: (String) -> Permission, on service: ServiceName) -> Bool {
      let scope = service.scope.isAllNamespaces ? service.scope.defaultNamespace : service.scope
      let isAllowed = reader?.in(scope).allows(permission(service.name)) ?? true
      isFiltered = isFiltered || !isAllowed
      return isAllowed
    }
    let calls = preview.changedCalls(
      callers: registeredCallers, allowsByDefault: context.components[DefaultIntention.self]?.allows ?? false
    ) { allows(Permission.intentionRead, on: $0) }
    report.calls = Array(calls.prefix(ConfigReport.callsMax))
    report.omittedCalls = calls.count - report.calls.count
    report.traffic = preview.strandedTraffic(isHealthy: Self.isHealthy).filter {
      allows(Permission.serviceRead, on: $0.service) && allows(Permission.serviceRead, on: $0.target)
    }
    report.warnings += preview.endedExports
    if isFiltered { report.warnings.append("The token may not read some of the affected services or intentions.") }
  }

  /// By upstream, the readable services whose sidecars list that upstream.
  private var registeredCallers: [ServiceName: Set<ServiceName>] {
    var callers: [ServiceName: Set<ServiceName>] = [:]
    for scope in context.state.allScopes {
      let reader = reader?.in(scope)
      for instance in context.state.in(scope).serviceDump(kind: ServiceKind.connectProxy).value {
        let proxy = instance.service.value.proxy.value
        guard reader?.allows(.serviceRead(proxy.destinationServiceName)) ?? true else { continue }
        for upstream in proxy.upstreams
        where ["", "service"].contains(upstream.destinationType) && upstream.destinationPeer.isEmpty
          && upstream.destinationName != anyService
        {
          callers[upstream.destination(from: scope, hasTenancy: context.hasTenancy), default: []]
            .insert(ServiceName(proxy.destinationServiceName, in: scope))
        }
      }
    }
    return callers
  }

  private static func isHealthy(_ target: DiscoveryTarget, in state: StateSnapshot) -> Bool {
    let healthy = state.in(target.serviceName.scope).healthServiceNodes(target.service, connect: true).value
      .filter { $0.receivesTraffic(onlyPassing: target.subset.onlyPassing) }
    if target.subset.filter.isEmpty { return !healthy.isEmpty }
    let members = try? Filter<CheckServiceNode>(target.subset.filter).select(from: healthy) { CheckServiceNode($0) }
    return members?.isEmpty == false
  }
}
