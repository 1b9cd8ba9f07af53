import Model
import State
import Telemetry

/// Notes down what a datacenter tells the others, or forgets it. The leaders of all datacenters do so, about their own.
public struct FederationStateApply: WriteRequest {
  public static let method = "FederationState.Apply"
  public static let duration = RequestMetrics.duration("federation_state.apply")
  public var operation: FederationStateRequest.Operation
  public var state: FederationState

  public init(_ operation: FederationStateRequest.Operation, _ state: FederationState) {
    self.operation = operation
    self.state = state
  }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if state.datacenter.isEmpty { throw .invalid(StateError.missingDatacenter.description) }
    var request = self.request
    request.datacenter = context.datacenter
    // The index of this change will be that of the primary datacenter, where it is carried out.
    request.state?.primaryModifyIndex = 0
    if operation == .upsert, state.updatedAt.isUnset { request.state?.updatedAt = context.now }
    return .command(.federationState(request)) { (result) throws(ServerError) in try result.success(prefix: "") }
  }

  public func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  public var request: FederationStateRequest { FederationStateRequest(operation, state) }

  public init(request: FederationStateRequest) throws(ServerError) {
    guard let operation = FederationStateRequest.Operation(rawValue: request.op) else {
      throw .invalid("Invalid federation state operation \"\(request.op)\"")
    }
    guard let state = request.state else { throw .invalid("Must provide a federation state") }
    self.init(operation, state)
  }

  public typealias Response = Bool
}
