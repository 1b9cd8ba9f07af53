package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

extension CARequest: RecordCommand {
  package static let commandType = CommandType(13, feature: .certificateAuthority)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var requiredFeatures: [LogFeature] {
    [.certificateAuthority] + [Operation(rawValue: op).flatMap(LogFeature.operation)].compactMap { $0 }
      + (config?.isExternal == true ? [.externalProvider] : [])
  }

  package var applyMetric: MetricSample? { Self.metrics[op] }
  private static let metrics = OperationMetrics("fsm.ca", Operation.allCases.map(\.rawValue))
}

/// Assigns an index to a new leaf certificate.
extension CALeafRequest: RecordCommand {
  package static let commandType = CommandType(21, feature: .leafIndex, isIgnorable: true)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    .number(transaction.index)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var applyMetric: MetricSample? { Self.metric }
  private static let metric = OperationMetrics.sample("fsm.ca.leaf", incrementIndex)
}

extension LogFeature {
  static let certificateAuthority = LogFeature(name: "a certificate authority", consul: ReleaseNumber(1, 2))
  /// An older server would store the configuration, but could not sign as the leader.
  static let externalProvider = LogFeature(
    name: "Vault or AWS as the certificate authority", consul: ReleaseNumber(1, 7))
  static let leafIndex = LogFeature(name: "the index of a certificate", consul: ReleaseNumber(1, 5))

  static func operation(_ op: CARequest.Operation) -> LogFeature? {
    switch op {
    case .setRoots, .setConfiguration, .setProviderState, .deleteProviderState, .setRootsAndConfiguration: nil
    case .incrementSerial: LogFeature(name: "the serial number of a certificate", consul: ReleaseNumber(1, 7))
    }
  }
}
