package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

extension ConfigEntryRequest: RecordCommand {
  package static let commandType = CommandType(22, feature: .configEntries)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    transaction.attribute(to: token)
    return try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [entry.kind.toWrite(entry.record.key, in: state.scope)]
      + (entry.hasProxyCode ? [RequiredPermission(.meshWrite)] : [])
      + entry.referencedServices.map { RequiredPermission(.serviceRead($0.name), in: $0.scope) }
  }

  package var requiredFeatures: [LogFeature] {
    let operation = ConfigEntryOp(rawValue: op).flatMap(LogFeature.operation)
    return [.configEntries] + entry.features + [operation].compactMap { $0 }
  }

  /// Any release can replicate a deletion, and the status of a gateway belongs to an entry that was accepted before.
  package var replicatedFeatures: [LogFeature] {
    [.upsert, .upsertIfUnchanged].contains(ConfigEntryOp(rawValue: op)) ? entry.replicatedFeatures : []
  }

  package var isReplicated: Bool { token == CommandAuthor(.replication).logged }

  package func resultWithoutChange(in state: StateSnapshot) -> CommandResult? {
    state.resultIfEntriesStay(Command(self))
  }

  package var applyMetric: MetricSample? { OperationMetrics.sample("fsm.config_entry.\(entry.kind.rawValue)", op) }
}

extension IntentionRequest: RecordCommand {
  package static let commandType = CommandType(12, feature: .intentions)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    transaction.attribute(to: token)
    try transaction.apply(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    guard let mutation else { return [RequiredPermission(.intentionWrite("*"))] }
    // An intention is part of the entry of its destination, which the request may name only through the intention's id.
    var names = [mutation.destination.name].filter { !$0.isEmpty }
    if !mutation.id.isEmpty, let stored = state.intention(id: mutation.id).value?.destinationName,
      !names.contains(stored)
    {
      names.append(stored)
    }
    let scope = mutation.destination.scope.isAllNamespaces ? mutation.destination.scope : nil
    return names.map { RequiredPermission(.intentionWrite($0), in: scope, isHidden: true) }
  }

  package var requiredFeatures: [LogFeature] {
    // The form logged by leaders before 1.9.
    if mutation == nil, intention != nil { return [] }
    return [.intentions] + (mutation?.value?.features ?? []).compactMap { $0 }
  }

  /// Releases before 1.9 replicate intentions by their IDs.
  package var replicatedFeatures: [LogFeature] {
    guard let mutation, let source = mutation.value else { return [] }
    let namesNamespaces = !mutation.source.scope.isDefault || !mutation.destination.scope.isDefault
    return (source.legacyID.isEmpty ? [.intentionsWithoutID] : []) + source.features.compactMap { $0 }
      + (namesNamespaces ? [.namespaces] : [])
  }

  package func resultWithoutChange(in state: StateSnapshot) -> CommandResult? {
    state.resultIfEntriesStay(Command(self))
  }

  package var applyMetric: MetricSample? { OperationMetrics.sample("fsm.intention", op) }
}

extension StateSnapshot {
  /// The result of a command if it would leave the config entries as they are.
  fileprivate func resultIfEntriesStay(_ command: Command) -> CommandResult? {
    // The trial below could not distinguish a rejection by the namespace from a result.
    guard scope.isDefault else { return nil }
    var trial = StateTransaction(self, recordsChanges: false)
    let result = trial.apply(command, index: .max)
    return trial.tables.index(of: IndexName.configEntries) == .max ? nil : result
  }
}
