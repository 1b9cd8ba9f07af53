package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// Several operations on keys, sessions and the catalog, applied atomically.
package enum TransactionSubject: Subject {
  package static let commands: [any LogCommand.Type] = [TxnRequest.self]
  package static let queries: [any ReadQuery.Type] = [TxnRead.self]
  package static let writes: [any WriteRequest.Type] = [TxnApply.self]
  package static let endpoints = Endpoints.transactions
}

extension TxnRequest: RecordCommand {
  package static let commandType = CommandType(8, feature: nil)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.attribute(to: token)
    return .value(transaction.apply(ops))
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    // `TxnRules` authorizes the operations in other namespaces. Any other request that creates such a command
    // authorizes them itself.
    var permissions = TxnPermissions(state)
    return ops.flatMap { $0.scope.isDefault ? permissions.permissions(for: $0) : [RequiredPermission(.aclWrite)] }
  }

  package var otherScopes: [Scope] {
    let scopes = ops.lazy.filter { !$0.scope.isDefault && $0.isWrite }.map(\.scope)
    return scopes.isEmpty ? [] : Set(scopes).sorted()
  }

  package var requiredFeatures: [LogFeature] {
    var features = ops.compactMap { $0.kv.flatMap { KVVerb(rawValue: $0.verb) }.flatMap(LogFeature.verb) }
    features += ops.flatMap { $0.kv?.dirEnt.features ?? [] }
    if ops.first?.kv.flatMap(UnchangedKeys.keys) != nil { features.append(.unchangedKeys) }
    features += ops.flatMap { $0.check?.value.check.features ?? [] }
    return features + ops.flatMap { $0.service?.value.service.features ?? [] }
  }

  /// Operations on keys have a fixed depth, and contain only strings, bytes and numbers.
  package var alwaysDecodes: Bool {
    ops.allSatisfy { operation in
      var rest = operation
      rest.kv = nil
      return rest == TxnOp()
    }
  }

  package var exceededLimit: String? {
    ops.lazy.compactMap { $0.service.flatMap { PartLimits.problem($0.value.service) } }.first
  }

  package var applyMetric: MetricSample? { Self.metric }
  private static let metric = MetricsRegistry.shared.sample("fsm.txn")
}

extension LogFeature {
  /// In transactions, which a server without support for the verb rolls back.
  static func verb(_ verb: KVVerb) -> LogFeature? {
    switch verb {
    case .set, .cas, .lock, .unlock, .delete, .get, .deleteCAS, .deleteTree, .getTree, .checkIndex, .checkSession,
      .checkNotExists:
      nil
    case .getOrEmpty: LogFeature(name: "a transaction with \(verb.rawValue)", consul: ReleaseNumber(1, 14))
    }
  }
}
