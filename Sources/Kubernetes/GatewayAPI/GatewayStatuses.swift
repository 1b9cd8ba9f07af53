import Basics
import Model

/// The statuses of the objects of a plan, once it has been carried out. Pure.
struct GatewayStatuses {
  /// Why entries are not in effect, by name.
  let entryProblems: [String: String]
  /// Why something is missing that a Gateway needs in Kubernetes, by its key.
  let workloadProblems: [String: String]
  let services: [KubernetesService]
  let pods: [MeshPod]
  let now: Timestamp

  func status(of object: KubernetesObject, accepted: Condition) -> Dynamic {
    ["conditions": [accepted].json(replacing: object.status, generation: object.generation, now: now)]
  }

  func status(of gateway: PlannedGateway) -> Dynamic {
    let object = gateway.object
    let isPartial = gateway.listeners.contains { $0.problem != nil }
    let accepted =
      gateway.refusal
      ?? Condition(type: "Accepted", isTrue: true, reason: isPartial ? "ListenersNotValid" : "Accepted", message: "")
    let own = services.first { $0.namespace == object.namespace && $0.name == object.name }
    let addresses = workloadProblems[object.key] == nil && gateway.refusal == nil ? own?.addresses ?? [] : []
    let programmed = programmed(gateway, hasAddress: !addresses.isEmpty)
    let listeners: [Dynamic] = gateway.listeners.map { listener in
      let former = object.status.items("listeners").first { $0.text("name") == listener.name } ?? .null
      return [
        "name": .string(listener.name), "attachedRoutes": Dynamic(integer: listener.attachedRoutes),
        "supportedKinds": .array(
          listener.supportedKinds.map { ["group": .string(GatewayPlan.group), "kind": .string($0.rawValue)] }),
        "conditions": Self.conditions(of: listener, gateway: programmed).json(
          replacing: former, generation: object.generation, now: now),
      ]
    }
    return [
      "conditions": [accepted, programmed].json(replacing: object.status, generation: object.generation, now: now),
      "addresses": .array(
        addresses.map { ["type": IPAddress($0) == nil ? "Hostname" : "IPAddress", "value": .string($0)] }),
      "listeners": .array(listeners),
    ]
  }

  private func programmed(_ gateway: PlannedGateway, hasAddress: Bool) -> Condition {
    if let problem = gateway.refusal?.message ?? workloadProblems[gateway.object.key]
      ?? entryProblems[gateway.definition.name]
    {
      return .failed("Programmed", "Invalid", problem)
    }
    let isRunning = pods.contains {
      $0.namespace == gateway.object.namespace && $0.gatewayAccount == gateway.definition.account
        && $0.readiness.isReady
    }
    guard isRunning else { return .failed("Programmed", "Pending", "no pod of the gateway is ready") }
    return hasAddress
      ? .met("Programmed") : .failed("Programmed", "AddressNotAssigned", "its Service has no load balancer yet")
  }

  private static func conditions(of listener: GatewayListener, gateway: Condition) -> [Condition] {
    let programmed: Condition =
      if let problem = listener.problem { .failed("Programmed", "Invalid", problem.message) } else if gateway.isTrue {
        gateway
      } else { .failed("Programmed", "Pending", gateway.message) }
    let resolved: Condition =
      listener.allowsUnsupportedKinds
      ? .failed("ResolvedRefs", "InvalidRouteKinds", "it allows a kind of route that it cannot serve")
      : .met("ResolvedRefs")
    let usual = [.met("Accepted"), .failed("Conflicted", "NoConflicts", ""), resolved, programmed]
    return usual.map { $0.type == listener.problem?.type ? listener.problem ?? $0 : $0 }
  }

  /// Nil if there is nothing of ours to say or to take back. What other controllers say stays.
  func status(of route: GatewayPlan.Route) -> Dynamic? {
    let all = route.object.status.items("parents")
    let others = all.filter { $0.text("controllerName") != GatewayPlan.controllerName }
    let own: [Dynamic] = route.parents.map { parent in
      let former = all.first { !others.contains($0) && $0.member("parentRef").includes(parent.reference) } ?? .null
      let accepted: Condition =
        switch parent.entries {
        case .failure(let refusal): refusal
        case .success(let names):
          names.compactMap { entryProblems[$0] }.first.map { .failed("Accepted", "ConsulAgentError", $0) }
            ?? .met("Accepted")
        }
      return [
        "parentRef": parent.reference, "controllerName": .string(GatewayPlan.controllerName),
        "conditions": [accepted, route.unresolved ?? .met("ResolvedRefs")].json(
          replacing: former, generation: route.object.generation, now: now),
      ]
    }
    // Another controller may order the list differently, and the two must not take turns.
    let isCurrent = Dynamic.array(all.filter { !others.contains($0) }).includes(.array(own))
    return isCurrent ? nil : ["parents": .array(others + own)]
  }
}
