package import Model
package import ProconsulKernel
import ProconsulMeshRules

extension LogFeature {
  static let configEntries = LogFeature(name: "a config entry", consul: ReleaseNumber(1, 5))
  /// Stored as sources in the config entry of the destination.
  static let intentions = LogFeature(name: "an intention", consul: ReleaseNumber(1, 9))
  /// Created by its source and destination, or as part of a config entry.
  static let intentionsWithoutID = LogFeature(name: "an intention without an ID", consul: ReleaseNumber(1, 9))
  /// Servers without support allow every caller that the rest of the intention allows.
  static let tokenOfCaller = LogFeature(name: "an intention that asks for a JWT", consul: ReleaseNumber(1, 16))
  /// Servers without support take the source for a local service.
  static let sourceOfPeer = LogFeature(name: "an intention for a service of a peer", consul: ReleaseNumber(1, 14))
  static let sourceOfGroup = LogFeature(name: "an intention for a sameness group", consul: ReleaseNumber(1, 16))

  /// Consul would drop the field.
  static let auditedDenials = LogFeature(name: "a denial in audit mode", consul: nil)
  /// Consul's community edition knows this kind, but rejects it.
  static let samenessGroups = LogFeature(name: "a sameness group", consul: nil)

  static func entry(_ kind: ConfigEntryKind) -> LogFeature {
    let consul = ReleaseNumber(kind.traits.since.major, kind.traits.since.minor)
    return LogFeature(name: "a config entry of kind \(kind.rawValue)", consul: consul)
  }

  static func operation(_ op: ConfigEntryOp) -> LogFeature? {
    switch op {
    case .upsert, .upsertIfUnchanged, .delete: nil
    case .deleteIfUnchanged: LogFeature(name: "a conditional deletion of a config entry", consul: ReleaseNumber(1, 11))
    case .upsertStatusIfUnchanged: LogFeature(name: "the state of an API gateway", consul: ReleaseNumber(1, 15))
    }
  }
}

extension ConfigEntry {
  /// What a server must support to apply this entry from the log.
  package var features: [LogFeature] { [LogFeature.entry(kind)] + contentFeatures + sharingFeatures }

  /// What a server must support to restore it from a snapshot: legacy intentions also have an older form.
  package var restoredFeatures: [LogFeature] {
    self.as(ServiceIntentions.self)?.isLegacy == true ? contentFeatures : features
  }

  /// What a secondary datacenter must support to replicate it. Without support for namespaces, the servers there would
  /// take the services that it names for those of the default namespace.
  var replicatedFeatures: [LogFeature] {
    if kind.traits.isServerManaged { return [] }
    return restoredFeatures + DroppedFields.features(of: self) + (record.common.namesNamespaces ? [.namespaces] : [])
  }

  private var sharingFeatures: [LogFeature] {
    if kind == .samenessGroup { return [.samenessGroups] }
    if self.as(ExportedServices.self)?.exportsNamespacesToPeers == true { return [.namespaces] }
    guard record.common.namesNamespaces else { return [] }
    return kind == .exportedServices || otherScopes.contains { !$0.isInSamePartition(as: scope) } ? [.partitions] : []
  }

  private var contentFeatures: [LogFeature] {
    if self.as(MeshDefaults.self)?.auditsDefaultDeny == true { return fieldFeatures + [.auditedDenials] }
    guard let intentions = self.as(ServiceIntentions.self) else { return fieldFeatures }
    let own = intentions.jwt == nil ? nil : LogFeature.tokenOfCaller
    return ([own] + intentions.sources.flatMap { $0.features }).compactMap { $0 }
  }
}

extension SourceIntention {
  var features: [LogFeature?] {
    [
      permissions.contains { $0.jwt != nil } ? LogFeature.tokenOfCaller : nil,
      peer.isEmpty ? nil : LogFeature.sourceOfPeer, samenessGroup.isEmpty ? nil : LogFeature.sourceOfGroup,
      auditsDenial || permissions.contains(where: \.auditsDenial) ? LogFeature.auditedDenials : nil,
    ]
  }
}
