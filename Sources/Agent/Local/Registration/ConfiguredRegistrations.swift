import Logging
import Model
import ProconsulChecks

/// The services and checks that configuration files define in one namespace, with everything decided that needs no running
/// agent. A start, a reload and `consul validate` all pass through here.
struct ConfiguredRegistrations {
  /// Their sidecars have ports.
  private(set) var services: [ServiceRegistration]
  let checks: [CheckRegistration]
  private var state: LocalState

  var ports: Set<Int> { Set(state.index.servicesByPort.keys) }

  /// - Parameter taken: ports that sidecars must not get.
  /// - Throws: `definition`, which names the invalid service or check.
  init(
    services definitions: [ServiceDefinition], checks: [CheckDefinition], _ settings: LocalAgentSettings,
    scripts: CheckEnvironment.Scripts, taken: Set<Int>, logger: Logger
  ) throws(LocalAgentError) {
    services = try Self.registrations(definitions, node: settings.node.name, isDualStack: settings.isDualStack)
    self.checks = try Self.registrations(checks, node: settings.node.name)
    state = LocalState(node: settings.node)
    for index in services.indices {
      var registration = services[index]
      do throws(LocalAgentError) {
        try add(&registration, settings, scripts: scripts, taken: taken)
      } catch {
        throw .definition(what: "service \"\(registration.service.service)\"", reason: error.description)
      }
      services[index] = registration
    }
    let store = settings.dataDirectory.map { RegistrationStore(directory: $0, logger: logger) }
    for registration in self.checks {
      do throws(LocalAgentError) {
        // As in Consul, the service may have been registered through the API.
        let id = registration.check.serviceID
        guard id.isEmpty || state.service(id) != nil || store?.hasService(id) == true else {
          throw .noSuchService(id: id)
        }
        try Self.admit([registration], scripts)
      } catch {
        throw .definition(what: "check \"\(registration.check.name)\"", reason: error.description)
      }
    }
  }

  private mutating func add(
    _ registration: inout ServiceRegistration, _ settings: LocalAgentSettings, scripts: CheckEnvironment.Scripts,
    taken: Set<Int>
  ) throws(LocalAgentError) {
    try Self.admit(registration.checks, scripts)
    state.put(registration.service, token: "", origin: .configurationFile)
    guard var sidecar = registration.sidecar else { return }
    if sidecar.needsPort {
      sidecar.listen(on: try settings.sidecarPort(for: sidecar.service.id, in: state, taken: taken).get())
    }
    try Self.admit(sidecar.checks, scripts)
    state.put(sidecar.service, token: "", origin: .configurationFile)
    registration.sidecar = sidecar
  }

  private static func admit(_ checks: [CheckRegistration], _ scripts: CheckEnvironment.Scripts) throws(LocalAgentError)
  {
    for check in checks {
      do throws(CheckError) {
        try scripts.admit(check.definition, from: .configurationFile)
      } catch {
        throw .scriptsDisabled(error.description)
      }
    }
  }

  private static func registrations(
    _ definitions: [ServiceDefinition], node: String, isDualStack: Bool
  ) throws(LocalAgentError) -> [ServiceRegistration] {
    var registrations: [ServiceRegistration] = []
    for definition in definitions {
      let service = "service \"\(definition.name)\""
      for type in (definition.check.isEmptyValue ? [] : [definition.check.value]) + definition.checks {
        if let problem = type.problemText {
          throw .definition(what: "\(service): check \"\(type.name)\"", reason: problem)
        }
      }
      do {
        registrations.append(try ServiceRegistration(definition, node: node, isDualStack: isDualStack))
      } catch {
        throw .definition(what: service, reason: error.description)
      }
    }
    return registrations
  }

  private static func registrations(
    _ definitions: [CheckDefinition], node: String
  ) throws(LocalAgentError) -> [CheckRegistration] {
    var registrations: [CheckRegistration] = []
    for definition in definitions {
      do {
        registrations.append(try CheckRegistration(definition, origin: .configurationFile, node: node))
      } catch .checkInvalid(let reason) {
        throw .definition(what: "check \"\(definition.type.name)\"", reason: reason)
      } catch {
        throw .definition(what: "check \"\(definition.type.name)\"", reason: error.description)
      }
    }
    return registrations
  }
}
