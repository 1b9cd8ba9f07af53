import Model
@testable import ProconsulBaseSubjects
@testable import ProconsulPeering

@testable import ProconsulKernel
@testable import ProconsulStore

extension Command {
  /// Stores a peering whose secrets have been exchanged. The acceptor's id is "accepted".
  static func peering(_ name: String, dials: Bool, id: String? = nil, peerID: String = "accepted") -> Command {
    var peering = Peering()
    peering.id = id ?? (dials ? "dialed" : "accepted")
    peering.name = name
    if dials {
      peering.peerID = peerID
      peering.peerServerAddresses = ["192.0.2.1:8503"]
    }
    let secrets = SecretsChange(peeringID: peering.id, establish: .init(secret: PeeredCluster.secret))
    return Command(PeeringCommand.write(peering, secrets))
  }

  static func instance(of service: String, id: String, node: String, address: String, status: String) -> Command {
    var instance = NodeService()
    instance.id = id
    instance.service = service
    var check = HealthCheck()
    check.checkID = id
    check.serviceID = id
    check.status = status
    var request = RegisterRequest()
    request.node = node
    request.address = address
    request.service = instance
    request.checks = [check]
    return Command(request)
  }

  static func export(_ names: [String], to peer: String) -> Command {
    var consumer = ServiceConsumer()
    consumer.peer = peer
    var entry = ExportedServices()
    entry.common.name = "default"
    entry.services = names.map { name in
      var service = ExportedService()
      service.name = name
      service.consumers = [consumer]
      return service
    }
    return Command(ConfigEntryRequest(.upsert, ConfigEntry(entry)))
  }
}

extension StateSnapshot {
  /// One line for each instance.
  func instanceLines(peer: String = "", where isWanted: (String) -> Bool = { _ in true }) -> [String] {
    serviceDump(peer: peer).value.filter { isWanted($0.service.value.service) }.map { instance in
      let statuses = instance.checks.map(\.value.status).joined()
      let service = instance.service.value
      return "\(service.service) \(service.id) \(instance.node.value.node) \(instance.node.value.address) \(statuses)"
    }
  }
}
