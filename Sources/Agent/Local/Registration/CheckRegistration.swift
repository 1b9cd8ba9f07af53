package import Model
package import ProconsulChecks

/// A validated check registration: its catalog entry and the definition that the agent runs.
package struct CheckRegistration: Sendable, Equatable {
  package var check: HealthCheck
  package var definition: CheckType
  package var token = ""

  /// A check that was registered before.
  init(check: HealthCheck, definition: CheckType, token: String) {
    self.check = check
    self.definition = definition
    self.token = token
  }

  /// Validates the definition of a standalone check, for the node or for a service named by id.
  ///
  /// - Parameter origin: the entry records the check's type for API calls, but not for definitions in files.
  /// - Throws: `checkNameMissing`, `checkStatusInvalid`, `checkInvalid`.
  package init(_ definition: CheckDefinition, origin: CheckOrigin, node: String) throws(LocalAgentError) {
    let type = definition.type
    if type.name.isEmpty { throw .checkNameMissing }
    if type.statusProblem != nil { throw .checkStatusInvalid }
    if let problem = type.problemText { throw .checkInvalid(problem) }
    self.definition = type
    self.definition.checkID = definition.id.isEmpty ? type.name : definition.id
    token = definition.token
    check = HealthCheck(type, id: self.definition.checkID, name: type.name, node: node)
    check.serviceID = definition.serviceID
    check.type = origin == .api ? type.kind.rawValue : ""
    check.interval = type.interval.description
    check.timeout = type.timeout.description
  }

  /// A check that is defined inside a service definition.
  ///
  /// - Parameters:
  ///   - position: which of the service's checks this is, counted from 1.
  ///   - count: how many checks the service has.
  init(_ type: CheckType, of service: NodeService, position: Int, count: Int, token: String, node: String) {
    definition = type
    if type.checkID.isEmpty {
      definition.checkID = "service:\(service.id)" + (count > 1 ? ":\(position)" : "")
    }
    self.token = token
    let name = type.name.isEmpty ? "Service '\(service.service)' check" : type.name
    check = HealthCheck(type, id: definition.checkID, name: name, node: node)
    check.serviceID = service.id
    check.serviceName = service.service
    check.serviceTags = service.tags
    check.type = type.kind.rawValue
    check.interval = type.interval == .zero ? "" : type.interval.description
    check.timeout = type.timeout == .zero ? "" : type.timeout.description
  }
}

extension HealthCheck {
  /// The fields that service and node checks share. A check starts as critical unless its definition sets a status.
  fileprivate init(_ type: CheckType, id: String, name: String, node: String) {
    self.init()
    self.node = node
    checkID = id
    self.name = name
    status = type.status.isEmpty ? CheckStatus.critical.rawValue : type.status
    notes = type.notes
  }
}
