import Model
package import ProconsulKernel

/// Why the agent rejected a request. `description` is the text of the API's response.
package enum LocalAgentError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The category of an error, which HTTP maps to a status code.
  package enum Category: Sendable {
    /// The request is invalid.
    case invalid
    /// The request names something that does not exist.
    case notFound
    /// The request is valid, but this agent cannot or must not carry it out.
    case refused
  }

  case serviceNameMissing
  case serviceAddressInvalid
  case weightsInvalid(String)
  case serviceMetadataInvalid(String)
  /// The violated rules of the service's kind, as a list.
  case serviceInvalid(String)
  /// The same for the sidecar that the service asks for.
  case sidecarInvalid(String)
  case serviceCheckStatusInvalid(String)
  case checkNameMissing
  case checkInvalid(String)
  case checkStatusInvalid
  /// A status update that names no status.
  case updateStatusInvalid(String)
  case managedProxyRefused
  case serviceIDMissing
  case unknownService(id: String)
  case unknownCheck(id: String)
  /// A check was registered for a service that does not exist.
  case noSuchService(id: String)
  /// A status was set for a check without a TTL.
  case notTTL(id: String)
  case scriptsDisabled(String)
  case checkUnsupported(String)
  case noSidecarPortLeft(minimum: Int, maximum: Int)
  /// A definition of a configuration file cannot be registered.
  case definition(what: String, reason: String)
  /// The registration could not be written to the data directory.
  case storage(String)
  case refusedByNamespace(ServerError)
  case tooManyNamespaces(limit: Int)

  package var category: Category {
    switch self {
    case .unknownService, .unknownCheck, .noSuchService: .notFound
    case .notTTL, .scriptsDisabled, .checkUnsupported, .noSidecarPortLeft, .storage, .definition, .tooManyNamespaces:
      .refused
    default: .invalid
    }
  }

  package var description: String {
    switch self {
    case .serviceNameMissing: "Missing service name"
    case .serviceAddressInvalid: "Invalid service address"
    case .weightsInvalid(let reason): "Invalid Weights: \(reason)"
    case .serviceMetadataInvalid(let reason): "Invalid Service Meta: \(reason)"
    case .serviceInvalid(let list): "Validation failed: \(list)"
    case .sidecarInvalid(let list): "Failed Validation: \(list)"
    case .serviceCheckStatusInvalid(let reason): reason
    case .checkNameMissing: "Missing check name"
    case .checkInvalid(let reason): "Invalid check: \(reason)"
    case .checkStatusInvalid: "Bad check status"
    case .updateStatusInvalid(let status): "Invalid check status: '\(status)'"
    case .managedProxyRefused:
      "Managed proxies cannot be registered over the API. Define the service in a configuration file, or "
        + "set connect.proxy.allow_managed_api_registration"
    case .serviceIDMissing: "Missing service ID"
    case .unknownService(let id):
      "\(MatchedPhrase.unknownServiceID) \"\(id)\". GET /v1/agent/services lists this agent's IDs, which may differ from the names."
    case .unknownCheck(let id):
      "\(MatchedPhrase.unknownCheckID) \"\(id)\". GET /v1/agent/checks lists this agent's IDs, which may differ from the names."
    case .noSuchService(let id): "ServiceID \"\(id)\" does not exist"
    case .notTTL(let id): MatchedPhrase.notTTLCheck(id)
    case .scriptsDisabled(let text), .checkUnsupported(let text): text
    case .noSidecarPortLeft(let minimum, let maximum):
      "no sidecar port is free in [\(minimum), \(maximum)]: give sidecar_service a port, or raise ports.sidecar_max_port"
    case .definition(let what, let reason): "\(what): \(reason)"
    case .refusedByNamespace(let error): error.description
    case .tooManyNamespaces(let limit): "an agent can have services in at most \(limit) namespaces"
    case .storage(let reason): "failed persisting registration: \(reason)"
    }
  }
}
