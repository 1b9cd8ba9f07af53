package import Model
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

extension RegisterRequest: RecordCommand {
  package static let commandType = CommandType(0, feature: nil)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    transaction.attribute(to: token)
    try transaction.register(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    var catalog = CatalogPermissions(state)
    return catalog.toRegister(self)
  }

  package var requiredFeatures: [LogFeature] {
    checks.flatMap(\.features) + (service?.features ?? [])
      + (isImport && service?.scope.isDefaultNamespace == false ? [.namespaces] : [])
  }

  package var isImport: Bool { !peerName.isEmpty }

  package var exceededLimit: String? { PartLimits.problem(self) }

  package var applyMetric: MetricSample? { Self.metric }
  private static let metric = MetricsRegistry.shared.sample("fsm.register")
}

/// Deleting a check or a node invalidates its sessions and releases their locks by design, so that needs no further
/// permission.
extension DeregisterRequest: RecordCommand {
  package static let commandType = CommandType(1, feature: nil)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.attribute(to: token)
    transaction.deregister(self)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    CatalogPermissions(state).toDeregister(self)
  }

  package var isImport: Bool { !peerName.isEmpty }

  package var applyMetric: MetricSample? { Self.metric }
  private static let metric = MetricsRegistry.shared.sample("fsm.deregister")
}

extension LogFeature {
  /// Servers without support refuse the session of such a check, and so lack its locks.
  static let sessionCheck = LogFeature(name: "a check of type session", consul: ReleaseNumber(1, 21))
  static let expectedResponse = LogFeature(
    name: "a check that expects a status or a text", consul: nil)
}

extension HealthCheck {
  /// What a server must support to apply a command with this check.
  var features: [LogFeature] { (followsSession ? [.sessionCheck] : []) + storedFeatures }

  /// What a server must support to restore a snapshot with this check.
  var storedFeatures: [LogFeature] { definition.value.options.hasExpectations ? [.expectedResponse] : [] }
}
