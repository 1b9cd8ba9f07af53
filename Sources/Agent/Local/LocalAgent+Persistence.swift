import Basics
import Logging
import Model
import ProconsulBaseSubjects
import ProconsulSystem

extension LocalAgent {
  /// Seconds since 1970.
  static var unixTime: Int64 { WallClock.seconds }

  /// Runs `step` if there is a data directory.
  private func onDisk(_ step: (Disk) throws(SystemError) -> Void) throws(LocalAgentError) {
    guard let disk else { return }
    do {
      try step(disk)
    } catch {
      throw .storage(error.description)
    }
  }

  /// Persists a service and its checks, all or nothing: a registration that failed must not reappear after a restart.
  func keep(_ addition: ServiceAddition) throws(LocalAgentError) {
    do throws(LocalAgentError) {
      try keep(service: addition)
      if let configuration = addition.configuration { try keep(configuration, ofService: addition.service.id) }
      for check in addition.checks { try keep(check) }
    } catch {
      if service(addition.service.id) == nil {
        try? forget(service: addition.service.id)
        for check in addition.checks { try? forget(check: check.check.checkID) }
      }
      throw error
    }
  }

  private func keep(service addition: ServiceAddition) throws(LocalAgentError) {
    try onDisk { (disk) throws(SystemError) in
      var record = PersistedService()
      record.token = addition.token
      record.service = addition.service
      record.source = PersistedService.fromAPI
      record.locallyRegisteredAsSidecar = addition.service.locallyRegisteredAsSidecar
      record.managedProxy = addition.managedProxy.map { Boxed($0) }
      try disk.store.save(record)
    }
  }

  func keep(_ addition: CheckAddition) throws(LocalAgentError) {
    try onDisk { (disk) throws(SystemError) in
      var record = PersistedCheck()
      record.check = addition.check
      record.definition = addition.definition
      record.token = addition.token
      record.source = PersistedService.fromAPI
      try disk.store.save(record)
    }
  }

  func forget(service id: String) throws(LocalAgentError) {
    try onDisk { (disk) throws(SystemError) in
      try disk.store.remove(.services, id: id)
      try disk.store.remove(.configurations, id: id)
    }
  }

  /// Persists the central configuration of a service, so that the agent can start without servers.
  func keep(_ configuration: ServiceConfiguration, ofService id: String) throws(LocalAgentError) {
    try onDisk { (disk) throws(SystemError) in
      try disk.store.save(PersistedConfiguration(serviceID: id, configuration: configuration))
    }
  }

  /// The persisted central configuration of proxies and gateways, by service id. Deletes what belongs to none of
  /// `services`.
  func storedConfigurations(of services: [ServiceAddition]) -> [String: ServiceConfiguration] {
    guard settings.mergesConfiguration, let disk else { return [:] }
    var stored: [String: ServiceConfiguration] = [:]
    do {
      for record in try disk.store.loadConfigurations() { stored[record.serviceID] = record.configuration }
      for id in Set(stored.keys).subtracting(services.map(\.service.id)) {
        try disk.store.remove(.configurations, id: id)
      }
    } catch {
      logger.warning("cannot read stored central configuration", metadata: ["error": "\(error)"])
    }
    return stored
  }

  func forget(check id: String) throws(LocalAgentError) {
    try onDisk { (disk) throws(SystemError) in
      try disk.store.remove(.checks, id: id)
      try disk.states.remove(checkID: id)
    }
  }
}
