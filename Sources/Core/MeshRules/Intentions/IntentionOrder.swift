package import Model

/// The wildcard for any service.
package let anyService = "*"

extension SourceIntention {
  /// The source part of an intention, without the fields of the legacy endpoints.
  package init(_ intention: Intention) {
    self.init()
    name = intention.sourceName
    if intention.namesNamespaces {
      let source = intention.source
      if source.namespace != intention.destination.namespace { namespace = source.namespace }
      if source.partition != intention.destination.partition { partition = source.partition }
    }
    peer = intention.sourcePeer
    samenessGroup = intention.sourceSamenessGroup
    action = intention.action
    auditsDenial = intention.auditsDenial
    permissions = intention.permissions
    type = intention.sourceType.isEmpty ? "consul" : intention.sourceType
    description = intention.description
  }

  /// The precedence: more specific intentions have a higher one (Consul documentation, "Precedence and match order").
  package static func precedence(source: ServiceName, destination: ServiceName) -> Int {
    func wildcards(_ end: ServiceName) -> Int { end.scope.isAllNamespaces ? 2 : end.name == anyService ? 1 : 0 }
    return 9 - 3 * wildcards(destination) - wildcards(source)
  }

  /// Whether both have the same source.
  package func isSameSource(as other: SourceIntention) -> Bool {
    name == other.name && namespace == other.namespace && partition == other.partition && peer == other.peer
      && samenessGroup == other.samenessGroup
  }
}

extension ServiceIntentions {
  /// Whether every source was created by the legacy endpoints, which identify intentions by id.
  package var isLegacy: Bool { !sources.isEmpty && sources.allSatisfy { !$0.legacyID.isEmpty } }

  /// The sources as intentions, in order.
  package var intentions: [Intention] { sources.map { Intention($0, of: self) } }

  /// The first of the `intentions` whose source meets a condition.
  package func intention(where isWanted: (SourceIntention) -> Bool) -> Intention? {
    sources.first(where: isWanted).map { Intention($0, of: self) }
  }

  /// The `intentions` whose source matches a local service.
  ///
  /// - Parameter source: provides the sameness groups of the entry's partition.
  package func intentions(from service: ServiceName, in source: some ConfigEntrySource) -> [Intention] {
    guard sources.allSatisfy(\.samenessGroup.isEmpty) else {
      return source.in(scope.defaultNamespace).expandedIntentions(of: self).filter {
        $0.sourcePeer.isEmpty && $0.source.covers(service)
      }
    }
    return sources.filter { $0.peer.isEmpty && $0.target(from: scope).covers(service) }.map { Intention($0, of: self) }
  }
}

extension Intention {
  package init(_ source: SourceIntention, of entry: ServiceIntentions) {
    self.init()
    id = source.legacyID
    description = source.description
    self.source = source.target(from: entry.scope)
    sourcePeer = source.peer
    if !source.peer.isEmpty || (!source.samenessGroup.isEmpty && source.partition.isEmpty) { sourcePartition = "" }
    sourceSamenessGroup = source.samenessGroup
    // Without the field, clients would assume that the source is in the destination's partition.
    if !entry.scope.isDefaultPartition, source.peer.isEmpty, source.samenessGroup.isEmpty {
      sourcePartition = self.source.scope.partition
    }
    destination = entry.service
    sourceType = source.type
    action = source.action
    auditsDenial = source.auditsDenial
    permissions = source.permissions
    jwt = entry.jwt
    meta = source.legacyID.isEmpty ? entry.meta : source.legacyMeta
    precedence = source.precedence
    createdAt = source.legacyCreateTime ?? Timestamp()
    updatedAt = source.legacyUpdateTime ?? Timestamp()
    createIndex = entry.common.createIndex
    modifyIndex = entry.common.modifyIndex
    if !id.isEmpty { hash = contentHash }
  }

  /// A hash of the user's settings.
  private var contentHash: Bytes {
    var digest = BLAKE2b()
    for text in [
      id, description, sourceNS, sourceName, destinationNS, destinationName, sourceType, action, defaultAddr,
      String(defaultPort), String(precedence),
    ] {
      digest.update(text)
    }
    for (key, value) in meta.map({ ($0.key, $0.value) }) {
      digest.update(key)
      digest.update(value)
    }
    return Bytes(digest.digest())
  }
}

extension [Intention] {
  /// In order of precedence, highest first, then by peer and by name.
  package func inOrder() -> [Intention] {
    sorted { a, b in
      if a.precedence != b.precedence { return a.precedence > b.precedence }
      if a.sourcePeer != b.sourcePeer { return bytewiseLess(a.sourcePeer, b.sourcePeer) }
      if a.sourcePartition != b.sourcePartition { return bytewiseLess(a.sourcePartition, b.sourcePartition) }
      if a.sourceNS != b.sourceNS { return bytewiseLess(a.sourceNS, b.sourceNS) }
      if a.sourceName != b.sourceName { return bytewiseLess(a.sourceName, b.sourceName) }
      if a.destinationNS != b.destinationNS { return bytewiseLess(a.destinationNS, b.destinationNS) }
      return bytewiseLess(a.destinationName, b.destinationName)
    }
  }
}
