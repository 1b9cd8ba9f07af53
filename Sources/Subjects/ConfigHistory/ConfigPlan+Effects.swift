import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

extension ConfigPlan {
  /// Reports what proxies would do differently, limited to the services, nodes and intentions that the token is allowed
  /// to read.
  mutating func addEffects(of result: StateSnapshot) {
    let before = context.state.in(.default)
    let after = binding(result)
    var isFiltered = false
    func allows(_ permission: (String) -> Permission, on service: ServiceName) -> Bool {
      let scope = service.scope.isAllNamespaces ? service.scope.defaultNamespace : service.scope
      let isAllowed = reader?.in(scope).allows(permission(service.name)) ?? true
      isFiltered = isFiltered || !isAllowed
      return isAllowed
    }
    let preview = MeshPreview(
      from: before, to: after, changing: steps.map(\.id), datacenter: context.datacenter,
      allowsByDefault: context.components[DefaultIntention.self]?.allows ?? false
    ) { [reader] target, state in
      let scope = target.serviceName.scope
      let instances = state.in(scope).healthServiceNodes(target.service, connect: true).value
      // Otherwise the caller could use subset filters to probe instances that the token is not allowed to read.
      if let reader = reader?.in(scope),
        !reader.allows(.serviceRead(target.service)) || !instances.allSatisfy({ $0.isVisible(to: reader) })
      {
        isFiltered = true
        return true
      }
      let healthy = instances.filter { $0.receivesTraffic(onlyPassing: target.subset.onlyPassing) }
      if target.subset.filter.isEmpty { return !healthy.isEmpty }
      let members = try? Filter<CheckServiceNode>(target.subset.filter).select(from: healthy) { CheckServiceNode($0) }
      return members?.isEmpty == false
    }
    let gateways = before.gatewaysByService
    var callers = registeredCallers
    for (service, current) in after.gatewaysByService where service.name != anyService {
      callers[service, default: []].formUnion(current.intersection(gateways[service] ?? []))
    }
    callers = callers.mapValues { $0.filter { allows(Permission.serviceRead, on: $0) } }
    let calls = preview.changedCalls(callers: callers) { allows(Permission.intentionRead, on: $0) }.filter {
      $0.upstream.map { allows(Permission.serviceRead, on: $0) } ?? true
    }
    report.calls = Array(calls.prefix(ConfigReport.callsMax))
    report.omittedCalls = calls.count - report.calls.count
    report.traffic = preview.strandedTraffic.filter { allows(Permission.serviceRead, on: $0.service) }
    report.warnings += preview.warnings {
      allows(Permission.serviceRead, on: $0) && allows(Permission.intentionRead, on: $0)
    }
    guard isFiltered else { return }
    report.warnings.append(
      "The preview may be incomplete, because the token cannot read all services, nodes and intentions.")
  }

  /// The state once the leader has bound the routes to their API gateways.
  private func binding(_ state: StateSnapshot) -> StateSnapshot {
    var binding = APIGatewayBinding(datacenter: context.datacenter)
    var transaction = StateTransaction(state, recordsChanges: false)
    for case .put(let entry) in binding.changes(in: state, now: context.now) where entry.kind == .boundAPIGateway {
      _ = transaction.apply(Command(ConfigEntryRequest(.upsert, entry)).in(entry.scope), index: state.appliedIndex + 1)
    }
    return transaction.snapshot()
  }

  /// For each upstream, the services whose sidecars list it.
  private var registeredCallers: [ServiceName: Set<ServiceName>] {
    var callers: [ServiceName: Set<ServiceName>] = [:]
    for scope in context.state.allScopes {
      for instance in context.state.in(scope).serviceDump(kind: ServiceKind.connectProxy).value {
        let proxy = instance.service.value.proxy.value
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
}
