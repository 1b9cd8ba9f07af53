package import Model
package import ProconsulAuthorization
package import ProconsulKernel

// How a client agent answers catalog reads from streams, and during an outage.

extension HealthServiceNodes {
  package var streamedService: StreamedService? { canBeStreamed ? (service, connect, peer) : nil }
  package var blankReply: [ServiceInstance]? { [] }

  /// Hashes only some fields, because each read hashes its query and the other fields seldom differ.
  package func hash(into hasher: inout Hasher) {
    hasher.combine(service)
    if !tags.isEmpty { hasher.combine(tags) }
    if selection != NodeSelection() { hasher.combine(selection) }
    if !peer.isEmpty { hasher.combine(peer) }
  }

  package var storedName: (method: String, arguments: [UInt8]) {
    var query = self
    query.service = service.folded
    return (Self.method, query.request.messagePack)
  }

  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? {
    let name = service.folded
    if name == service, tags.isEmpty, health == .all, selection == NodeSelection() { return nil }
    var all = self
    all.service = name
    all.tags = []
    all.health = .all
    all.selection = NodeSelection()
    return all
  }

  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> [ServiceInstance]? {
    (wide as? [ServiceInstance]).map { health.apply(to: $0.filter(selects)) }
  }

  private func selects(_ instance: ServiceInstance) -> Bool {
    (connect || instance.service.value.has(tags: tags)) && instance.node.value.meta.contains(all: selection.nodeMeta)
  }

  fileprivate func matches(own instance: ServiceInstance) -> Bool {
    let name = connect ? instance.service.value.connectDestination : instance.service.value.service
    return name?.isSameName(as: service) == true && peer.isEmpty && !ingress && !apiGateway && importer == nil
      && selects(instance) && (portName.isEmpty || instance.service.value.port(named: portName) != nil)
  }

  package func corrected(_ reply: [ServiceInstance], by knowledge: LocalKnowledge) -> [ServiceInstance]? {
    knowledge.correct(reply, matches: matches(own:))
  }
}

extension CatalogServiceNodes {
  private var withChecks: HealthServiceNodes {
    var query = HealthServiceNodes(service: service, tags: tags, connect: connect, selection: selection)
    query.peer = peer
    query.mergesConfiguration = mergesConfiguration
    return query
  }

  package var blankReply: [ServiceInstance]? { [] }

  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? {
    address.isEmpty ? withChecks.wider(keyPrefixes: []) ?? withChecks : nil
  }

  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> [ServiceInstance]? {
    withChecks.narrowed(wide, isPermitted: isPermitted)?.map {
      ServiceInstance(node: $0.node, service: $0.service, checks: [])
    }
  }

  package func corrected(_ reply: [ServiceInstance], by knowledge: LocalKnowledge) -> [ServiceInstance]? {
    knowledge.correct(reply, hasChecks: false, matches: withChecks.matches(own:))
  }
}

extension HealthOfServices {
  package func corrected(_ reply: [ServiceInstance], by knowledge: LocalKnowledge) -> [ServiceInstance]? {
    let names = Set(names.map(\.folded))
    let corrected = knowledge.correct(reply) {
      peer.isEmpty && (names.isEmpty || names.contains($0.service.value.service.folded))
    }
    return corrected?.sorted { $0.service.value.service.folded < $1.service.value.service.folded }
  }
}

extension ServiceDump {
  package func corrected(_ reply: Reply, by knowledge: LocalKnowledge) -> Reply? {
    let instances = knowledge.correct(reply.instances) {
      peer.isEmpty && importer == nil && (kind == nil || kind == $0.service.value.kind)
    }
    return instances.map { Reply(instances: $0, gateways: reply.gateways) }
  }
}

extension CatalogServices {
  /// Names and tags are only added, never removed, since other nodes may still have those that this agent has dropped.
  package func corrected(_ reply: [ServiceSummary], by knowledge: LocalKnowledge) -> [ServiceSummary]? {
    guard peer.isEmpty, filter.isEmpty, knowledge.node.value.meta.contains(all: nodeMeta) else { return nil }
    let cached = Dictionary(reply.map { ($0.name, $0.tags) }) { $1 }
    var tags = cached
    for service in knowledge.newServices(besides: [], where: { _ in true }).map(\.value) {
      let known = tags[service.service] ?? []
      tags[service.service] = known + service.tags.filter { !known.contains($0) }
    }
    return tags == cached
      ? nil : tags.sorted { bytewiseLess($0.key, $1.key) }.map { ServiceSummary(name: $0, tags: $1) }
  }
}

extension NodeServicesQuery where Self: LastGoodQuery {
  package var blankReply: NodeServices?? { .some(nil) }

  package func corrected(_ reply: NodeServices?, by knowledge: LocalKnowledge) -> NodeServices?? {
    guard knowledge.isOwn(node: node, peer: peer), let own = knowledge.correct(own: reply) else { return .none }
    return .some(own)
  }
}

extension HealthServiceChecks {
  package var blankReply: [Row<HealthCheck>]? { [] }

  package func corrected(_ reply: [Row<HealthCheck>], by knowledge: LocalKnowledge) -> [Row<HealthCheck>]? {
    knowledge.correct(reply) { $0.serviceName.isSameName(as: service) && selection.admits($0, peer: peer, knowledge) }
  }
}

extension HealthNodeChecks {
  package var blankReply: [Row<HealthCheck>]? { [] }

  package func corrected(_ reply: [Row<HealthCheck>], by knowledge: LocalKnowledge) -> [Row<HealthCheck>]? {
    knowledge.correct(reply) { $0.node.isSameName(as: node) && $0.peerName.isSameName(as: peer) }
  }
}

extension HealthChecksInState {
  package func corrected(_ reply: [Row<HealthCheck>], by knowledge: LocalKnowledge) -> [Row<HealthCheck>]? {
    knowledge.correct(reply) {
      (status == "any" || $0.status.isSameName(as: status)) && selection.admits($0, peer: peer, knowledge)
    }
  }
}

extension NodeSelection {
  /// Filters only this agent's checks; the servers have already filtered the checks of other nodes.
  fileprivate func admits(_ check: HealthCheck, peer: String, _ knowledge: LocalKnowledge) -> Bool {
    !knowledge.isOwn(node: check.node, peer: check.peerName)
      || (peer.isEmpty && knowledge.node.value.meta.contains(all: nodeMeta))
  }
}
