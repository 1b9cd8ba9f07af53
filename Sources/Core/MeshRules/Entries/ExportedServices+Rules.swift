import Model

extension ExportedServices: EntryRules {
  func validate() throws(ConfigEntryError) {
    try require(
      name == scope.partition, "there is a single exported-services entry; name it \(scope.partition.goQuoted)")
    try checkMeta()
    for (index, service) in services.enumerated() { try service.check("Services[\(index)]") }
  }
}

extension ExportedService {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try require(!name.isEmpty, "\(place): Name is missing; name the service to export, or use \"*\"")
    try require(!consumers.isEmpty, "\(place): Consumers is empty; add the peers that may use the service")
    for (index, consumer) in consumers.enumerated() {
      let place = "\(place).Consumers[\(index)]"
      try require(
        [consumer.partition, consumer.peer, consumer.samenessGroup].count { !$0.isEmpty } < 2,
        "\(place): a consumer is a single Peer, Partition or SamenessGroup; list them separately")

      try require(consumer.partition != "*", "\(place): Partition cannot be a wildcard; name it")
      try require(consumer.peer != "*", "\(place): Peer cannot be a wildcard; list each peer")
    }
  }
}
