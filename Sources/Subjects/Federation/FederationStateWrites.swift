package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulTelemetry

/// Stores or deletes a federation state. Each datacenter's leader publishes its own.
package struct FederationStateApply: WriteRequest {
  package static let method = "FederationState.Apply"
  package static let duration = RequestMetrics.duration("federation_state.apply")
  package var operation: FederationStateRequest.Operation
  package var state: FederationState

  package init(_ operation: FederationStateRequest.Operation, _ state: FederationState) {
    self.operation = operation
    self.state = state
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if state.datacenter.isEmpty { throw .invalid(StateError.missingDatacenter.description) }
    var request = self.request
    request.datacenter = context.datacenter
    // The change is applied in the primary datacenter, which assigns its index.
    request.state?.primaryModifyIndex = 0
    if operation == .upsert, state.updatedAt.isUnset { request.state?.updatedAt = context.now }
    return .command(Command(request)) { (result) throws(ServerError) in try result.success(prefix: "") }
  }

  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  package var request: FederationStateRequest { FederationStateRequest(operation, state) }

  package init(request: FederationStateRequest) throws(ServerError) {
    guard let operation = FederationStateRequest.Operation(rawValue: request.op) else {
      throw .invalid("unknown federation state operation \"\(request.op)\"")
    }
    guard let state = request.state else { throw .invalid("the request has no federation state") }
    self.init(operation, state)
  }

  package typealias Response = Bool
}

extension FederationStateRequest: RPCWriteRequest {}
