import Model

extension TerminatingGateway: EntryRules {
  func validate() throws(ConfigEntryError) {
    try checkMeta()
    var names: Set<ServiceName> = []
    for service in services {
      try require(!service.name.isEmpty, "a service has no Name; name it, or use \"*\" for all services")
      try require(
        names.insert(service.target(from: scope)).inserted,
        "the service \(service.name.goQuoted) is listed twice; remove one")
      let presentsCertificate = !service.certFile.isEmpty || !service.keyFile.isEmpty
      try require(
        !presentsCertificate || ![service.certFile, service.keyFile, service.caFile].contains(""),
        "the client certificate for \(service.name.goQuoted) is incomplete; set all of CertFile, KeyFile and CAFile")
    }
    try requireName()
  }
}
