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
    let after = binding(result)
    guard var effects = context.components[MeshPreviewer.self]?(context, after, steps.map(\.id), reader) else {
      report.listsHarms = false
      return
    }
    // The primary datacenter checks the entries themselves.
    if context.primaryDatacenter == nil {
      for text in obstaclesToUndo { effects.warn(text, as: .irreversible) }
      for step in steps { effects.warnings.formUnion(unknownServices(of: step, in: after)) }
    }
    report.add(effects)
  }

  /// Why a rollback could not undo the change.
  var obstaclesToUndo: [String] {
    let rule = context.state.tables[ConfigChange.history].rules[0]
    if rule.duration <= .zero || report.changes.reduce(0, { $0 + $1.size }) > rule.sizeLimit / 2 {
      return ["The history may not keep this change, so do not rely on a rollback. See config_history."]
    }
    return zip(steps, report.changes).compactMap { step, change in
      let start = "A rollback cannot undo the change of \(step.id)"
      if change.beforeLacksKey, change.before?.withPrivateKey(of: step.new) == nil {
        return "\(start), because the history keeps no private keys. Keep your own copy of the entry."
      }
      let hidden = step.old?.referencedServices.contains { service in reader.map(service.isVisible) == false }
      return hidden == true ? "\(start), because the token cannot read the services that it refers to." : nil
    }
  }

  /// Warns of the names that a step introduces, if they are neither in the catalog nor a virtual service or destination.
  private func unknownServices(of step: Step, in state: StateSnapshot) -> [String] {
    let introduced = Set(step.new?.namedServices ?? []).subtracting(step.old?.namedServices ?? [])
    return introduced.compactMap { service in
      guard service.name != anyService, state.allScopes.contains(service.scope), reader.map(service.isVisible) ?? true
      else { return nil }
      let home = state.in(service.scope)
      // A terminating gateway makes any name callable. Certificates and routes tell upper from lower case.
      var known = home.healthServiceNodes(service.name, connect: false).value.map(\.service.value.service)
      if known.isEmpty, step.id.kind != .terminatingGateway {
        known = home.callableServices(among: [service.name]).value
      }
      if known.contains(service.name) || home.entry(ServiceDefaults.self, service.name)?.destination != nil {
        return nil
      }
      return "\(step.id) names \(service.label), but \(context.datacenter) has no such service."
    }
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
}
