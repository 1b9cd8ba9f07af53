package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// Replaces autopilot's configuration.
package struct AutopilotSetConfiguration: WriteRequest {
  package static let method = "Operator.AutopilotSetConfiguration"
  package var configuration: AutopilotConfiguration
  /// The modify index for a check-and-set; nil for an unconditional write.
  package var expectedIndex: UInt64?

  package init(_ configuration: AutopilotConfiguration, expectedIndex: UInt64? = nil) {
    self.configuration = configuration
    self.expectedIndex = expectedIndex
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    .command(command(in: context.datacenter)) { (result) throws(ServerError) in
      try result.success(prefix: MatchedPhrase.applyFailed)
    }
  }

  package func command(in datacenter: String) -> Command {
    var request = self.request
    request.datacenter = datacenter
    request.config.createIndex = 0
    return Command(request)
  }

  package var request: AutopilotSetConfigRequest {
    var request = AutopilotSetConfigRequest()
    request.config = configuration
    request.config.modifyIndex = expectedIndex ?? 0
    request.cas = expectedIndex != nil
    return request
  }

  package init(request: AutopilotSetConfigRequest) {
    self.init(request.config, expectedIndex: request.cas ? request.config.modifyIndex : nil)
  }

  package typealias Response = Bool
}

/// Autopilot's configuration.
package struct AutopilotGetConfiguration: PlainQuery, SinglePermissionQuery {
  package static let method = "Operator.AutopilotGetConfiguration"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<AutopilotConfiguration> {
    let row = state.autopilotConfiguration
    return QueryResult(
      index: row?.value.modifyIndex ?? 0, value: row?.value ?? AutopilotConfiguration(), watch: [])
  }

  package var requiredPermission: Permission { .operatorRead }
  package typealias Response = AutopilotConfiguration
}

extension AutopilotSetConfigRequest: RPCWriteRequest {}
