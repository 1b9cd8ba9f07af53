import Basics
import Model

/// Computes the statuses of a plan's objects after the plan has been applied. It does no I/O.
struct GatewayStatuses {
  /// Why entries are not in effect, by name.
  let entryProblems: [String: StepFailure]
  /// The reasons why Kubernetes objects that a Gateway needs were not written, by the Gateway's key.
  let workloadProblems: [String: StepFailure]
  /// The Services that the controller has created for Gateways.
  let services: [KubernetesService]
  let pods: [MeshPod]
  let now: Timestamp

  func status(of object: KubernetesObject, accepted: Condition) -> Dynamic {
    ["conditions": [accepted].json(replacing: object.status, generation: object.generation, now: now)]
  }

  func status(of gateway: PlannedGateway) -> Dynamic {
    let object = gateway.object
    let problems = gateway.listenerProblems
    let accepted =
      gateway.refusal
      ?? Condition(
        type: "Accepted", isTrue: true, reason: problems.isEmpty ? "Accepted" : "ListenersNotValid",
        message: problems.isEmpty ? "intentions name it as the source \(gateway.definition.name)" : problems)
    let own = services.first { $0.namespace == object.namespace && $0.name == object.name }
    let addresses = gateway.isRunning ? own?.addresses ?? [] : []
    let running = programmed(gateway)
    let programmed =
      running.isTrue && addresses.isEmpty
      ? .failed("Programmed", "AddressNotAssigned", "its Service has no load balancer yet") : running
    let listeners: [Dynamic] = gateway.listeners.map { listener in
      let former = object.status.items("listeners").first { $0.text("name") == listener.name } ?? .null
      return [
        "name": .string(listener.name), "attachedRoutes": Dynamic(integer: listener.attachedRoutes),
        "supportedKinds": .array(
          listener.supportedKinds.map { ["group": .string(GatewayPlan.group), "kind": .string($0.rawValue)] }),
        "conditions": Self.conditions(of: listener, gateway: running).json(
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

  /// The condition `Programmed`, without regard to whether the Gateway has an address.
  private func programmed(_ gateway: PlannedGateway) -> Condition {
    if let refusal = gateway.refusal { return .failed("Programmed", "Invalid", refusal.message) }
    let object = gateway.object
    for failure in [workloadProblems[object.key], entryProblems[gateway.definition.name]].compactMap(\.self)
    where failure.affects("Programmed", in: object.status, generation: object.generation) {
      return .failed("Programmed", failure.isVerdict ? "Invalid" : Condition.pending, failure.message)
    }
    if gateway.listeners.allSatisfy({ $0.problem != nil }) {
      return .failed("Programmed", "Invalid", gateway.listenerProblems)
    }
    let isRunning = pods.contains {
      $0.namespace == gateway.object.namespace && $0.gatewayAccount == gateway.definition.account
        && $0.readiness.isReady
    }
    return isRunning ? .met("Programmed") : .failed("Programmed", "Pending", "no pod of the gateway is ready")
  }

  private static func conditions(of listener: GatewayListener, gateway: Condition) -> [Condition] {
    let programmed: Condition =
      if let problem = listener.problem { .failed("Programmed", "Invalid", problem.message) } else if gateway.isTrue {
        gateway
      } else { .failed("Programmed", "Pending", gateway.message) }
    let accepted: Condition =
      if let problem = listener.problem, !listener.isAccepted {
        .failed("Accepted", problem.reason, problem.message)
      } else { .met("Accepted") }
    let usual = [
      accepted, .failed("Conflicted", "NoConflicts", ""), listener.unresolved ?? .met("ResolvedRefs"), programmed,
    ]
    return usual.map { $0.type == listener.problem?.type ? listener.problem ?? $0 : $0 }
  }

  /// The route's new status; nil if this controller has nothing to add or remove. The entries of other controllers are
  /// preserved.
  func status(of route: GatewayPlan.Route) -> Dynamic? {
    let all = route.object.status.items("parents")
    let others = all.filter { $0.text("controllerName") != GatewayPlan.controllerName }
    let own: [Dynamic] = route.parents.map { parent in
      let former = all.first { !others.contains($0) && $0.member("parentRef").includes(parent.reference) } ?? .null
      let accepted: Condition =
        switch parent.entries {
        case .failure(let refusal): refusal
        case .success(let names):
          names.compactMap { entryProblems[$0] }
            .first { $0.affects("Accepted", in: former, generation: route.object.generation) }
            .map { Condition.failed("Accepted", $0.reason, $0.message) } ?? .met("Accepted")
        }
      let conditions = [
        accepted, route.resolvedRefs, accepted.isTrue ? route.partiallyInvalid : nil,
      ]
      return [
        "parentRef": parent.reference, "controllerName": .string(GatewayPlan.controllerName),
        "conditions": conditions.compactMap(\.self).json(
          replacing: former, generation: route.object.generation, now: now),
      ]
    }
    // Another controller may order the list differently, and the two must not keep rewriting it in turn.
    let isCurrent = Dynamic.array(all.filter { !others.contains($0) }).includes(.array(own))
    return isCurrent ? nil : ["parents": .array(others + own)]
  }
}
