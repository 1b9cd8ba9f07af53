package import Model

extension ConfigEntry {
  /// The kinds that can define a virtual service.
  package static let divertingKinds: [ConfigEntryKind] = [.serviceResolver, .serviceSplitter, .serviceRouter]

  /// Whether it leads calls to another service, datacenter or peer. Its service can then be called without having an
  /// instance, which makes it a virtual service.
  package var divertsCalls: Bool {
    if let resolver = self.as(ServiceResolver.self) { return resolver.redirect != nil || !resolver.failover.isEmpty }
    let targets = self.as(ServiceSplitter.self)?.referencedServices ?? self.as(ServiceRouter.self)?.referencedServices
    return targets?.contains { $0.folded != record.service.folded } == true
  }
}
