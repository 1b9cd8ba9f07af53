import Logging
import Model
package import NIOCore
import ProconsulChecks

extension LocalAgent {
  private static func missingReason(_ what: String) -> String {
    "This \(what) was put into maintenance mode without a reason."
  }

  /// Enables or disables maintenance mode of the node. Does nothing if it is already in that mode: the first reason stays.
  ///
  /// - Parameters:
  ///   - reason: shown as the notes of the maintenance check; "" for the default text.
  ///   - token: the token of the request.
  package func setNodeMaintenance(
    _ enabled: Bool, reason: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    perform(on: loop, completion) { [self] () throws(LocalAgentError) in
      try setMaintenance(
        enabled, check: CheckID.nodeMaintenance, name: "Node Maintenance Mode", serviceID: "",
        reason: reason.isEmpty ? Self.missingReason("node") : reason, token: token)
      logger.info("Node \(enabled ? "entered" : "left") maintenance mode")
      return [.check(id: CheckID.nodeMaintenance)]
    }
  }

  /// Enables or disables maintenance mode of a service.
  ///
  /// - Parameter completion: runs on `loop`; fails with `unknownService` if the service does not exist.
  package func setServiceMaintenance(
    _ id: String, _ enabled: Bool, reason: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    perform(on: loop, completion) { [self] () throws(LocalAgentError) in
      guard service(id) != nil else { throw .unknownService(id: id) }
      try setMaintenance(
        enabled, check: CheckID.serviceMaintenancePrefix + id, name: "Service Maintenance Mode", serviceID: id,
        reason: reason.isEmpty ? Self.missingReason("service") : reason, token: token)
      logger.info("Service \(enabled ? "entered" : "left") maintenance mode", metadata: ["service": "\(id)"])
      return [.service(id: id)]
    }
  }

  private func setMaintenance(
    _ enabled: Bool, check id: String, name: String, serviceID: String, reason: String, token: String
  ) throws(LocalAgentError) {
    guard (check(id) != nil) != enabled else { return }
    guard enabled else { return try remove(check: id) }
    var check = HealthCheck()
    check.node = nodeName
    check.checkID = id
    check.name = name
    check.status = CheckStatus.critical.rawValue
    check.notes = reason
    check.serviceID = serviceID
    check.type = "maintenance"
    try add(CheckAddition(check: check, definition: nil, token: token, origin: .api))
  }
}
