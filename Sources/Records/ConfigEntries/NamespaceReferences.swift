import Basics

/// A part of a config entry that names a service or another entry, which may be in another namespace.
package protocol NamespaceReference {
  var name: String { get }
  /// The referenced namespace; "" for the namespace of the entry.
  var namespace: String { get }
  /// The referenced partition; "" for the partition of the entry.
  var partition: String { get }
}

extension NamespaceReference {
  /// - Parameter own: the namespace of the entry.
  package func target(from own: Scope) -> ServiceName {
    ServiceName(name, in: own.changed(namespace: namespace, partition: partition))
  }
}

extension HTTPService: NamespaceReference {}
extension IngressService: NamespaceReference {}
extension LinkedService: NamespaceReference {}
extension ResourceReference: NamespaceReference {}
extension SourceIntention: NamespaceReference {}
extension TCPService: NamespaceReference {}
extension UpstreamConfig: NamespaceReference {}

extension ConfigEntryRecord {
  /// The entry's own name and namespace.
  package var service: ServiceName { ServiceName(name, in: scope) }

  /// The service that a router, splitter or resolver refers to. "" stands for the entry's own name, namespace or
  /// partition.
  package func service(_ name: String, in namespace: String, _ partition: String) -> ServiceName {
    ServiceName(
      name.isEmpty ? self.name : name,
      in: common.namesNamespaces ? scope.changed(namespace: namespace, partition: partition) : scope)
  }

  /// The name under which the entry is stored.
  package var key: String { scope.isAllNamespaces ? ServiceIntentions.keyOfAllNamespaces : name }
}

extension ServiceIntentions {
  /// The entry for all services of all namespaces is stored in the default namespace, under a name that no other can have.
  package static let keyOfAllNamespaces = "*/*"
}

extension ConfigEntryKind {
  /// Whether the entry with this key applies to all namespaces of its partition.
  package func isShared(_ key: String) -> Bool {
    !traits.isNamespaced || (self == .serviceIntentions && key == ServiceIntentions.keyOfAllNamespaces)
  }
}

extension ConfigEntry {
  /// The namespaces that the entry refers to, other than its own.
  package var otherScopes: Set<Scope> {
    guard var referring = record as? any RefersToNamespaces else { return [] }
    var found: Set<Scope> = []
    referring.changeNamespaces { found.insert(scope.changed(namespace: $0, partition: $1)) }
    return found.subtracting([scope])
  }

  /// The entry in the form in which a namespace stores it. An entry in the default namespace that refers to no other
  /// namespace is stored exactly as without namespaces.
  package func placed(in scope: Scope) -> ConfigEntry {
    var entry = changingNamespaces { namespace, partition in
      let named = scope.changed(namespace: namespace, partition: partition)
      namespace = named.namespace == scope.namespace ? "" : named.namespace
      partition = named.isInSamePartition(as: scope) ? "" : named.partition
    }
    entry.record.common.scope = scope
    entry.record.common.namesNamespaces =
      leadsToServices ? !entry.otherScopes.isEmpty : entry.as(ExportedServices.self)?.namesPartitions ?? false
    if var exports = entry.as(ExportedServices.self) {
      exports.exportsNamespacesToPeers = exports.namesNamespacesForPeers
      entry.record = exports
    }
    return entry
  }

  /// The entry with explicit namespaces in its references, as an agent with namespaces returns it.
  package var spellingNamespaces: ConfigEntry {
    changingNamespaces { namespace, _ in if namespace.isEmpty { namespace = scope.namespace } }
  }

  /// Whether the entry is a router, splitter or resolver. Their references are stored as written.
  private var leadsToServices: Bool { [.serviceRouter, .serviceSplitter, .serviceResolver].contains(kind) }

  private func changingNamespaces(_ change: (inout String, inout String) -> Void) -> ConfigEntry {
    guard !leadsToServices, var referring = record as? any RefersToNamespaces else { return self }
    referring.changeNamespaces(change)
    return ConfigEntry(referring)
  }
}

private protocol RefersToNamespaces: ConfigEntryRecord {
  /// Visits the `Namespace` and the `Partition` of each reference.
  mutating func changeNamespaces(_ change: (inout String, inout String) -> Void)
}

extension Array {
  fileprivate mutating func update(_ change: (inout Element) -> Void) {
    for place in indices { change(&self[place]) }
  }
}

extension Optional {
  fileprivate mutating func update(_ change: (inout Wrapped) -> Void) {
    guard var value = take() else { return }
    change(&value)
    self = value
  }
}

extension APIGateway: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    listeners.update { $0.tls.certificates.update { change(&$0.namespace, &$0.partition) } }
  }
}

extension HTTPRoute: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    parents.update { change(&$0.namespace, &$0.partition) }
    rules.update { $0.services.update { change(&$0.namespace, &$0.partition) } }
  }
}

extension TCPRoute: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    parents.update { change(&$0.namespace, &$0.partition) }
    services.update { change(&$0.namespace, &$0.partition) }
  }
}

extension IngressGateway: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    listeners.update { $0.services.update { change(&$0.namespace, &$0.partition) } }
  }
}

extension TerminatingGateway: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    services.update { change(&$0.namespace, &$0.partition) }
  }
}

extension ServiceDefaults: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    upstreamConfig?.overrides.update { change(&$0.namespace, &$0.partition) }
  }
}

extension ServiceIntentions: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    sources.update { change(&$0.namespace, &$0.partition) }
  }
}

extension ServiceRouter: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    routes.update { $0.destination.update { change(&$0.namespace, &$0.partition) } }
  }
}

extension ServiceSplitter: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    splits.update { change(&$0.namespace, &$0.partition) }
  }
}

extension ServiceResolver: RefersToNamespaces {
  fileprivate mutating func changeNamespaces(_ change: (inout String, inout String) -> Void) {
    redirect.update { change(&$0.namespace, &$0.partition) }
    for subset in failover.keys {
      failover[subset].update {
        var partition = ""
        change(&$0.namespace, &partition)
        $0.targets.update { change(&$0.namespace, &$0.partition) }
      }
    }
  }
}
