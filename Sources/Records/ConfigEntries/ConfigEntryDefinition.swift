/// The record of a kind of config entry, with everything that code for all kinds needs to know about it.
///
/// Nothing that affects authorization has a default, so a new kind does not compile until it has decided.
package protocol ConfigEntryDefinition: ConfigEntryRecord {
  static var traits: ConfigEntryTraits { get }

  /// The services that a writer needs read permission on because the entry redirects traffic to them. May contain duplicates
  /// and the entry's own name.
  var referencedServices: [ServiceName] { get }
}

/// The properties of a kind of config entry.
package struct ConfigEntryTraits: Sendable {
  /// The permission needed to read an entry (Consul documentation, "Configuration entries", ACLs).
  package enum ReadPermission: Sendable {
    case unrestricted
    /// `service:read` on the entry's name.
    case service
    /// Read access to the intentions of the service that the entry is named after.
    case intention
    case mesh
  }

  /// The permission needed to write or delete an entry.
  package enum WritePermission: Sendable {
    /// `service:write` on the entry's name.
    case service
    /// Write access to the intentions of the service that the entry is named after.
    case intention
    case mesh
  }

  /// The first Consul release that knows the kind. Older servers crash on its log entries.
  package var since: (major: Int, minor: Int)
  package var read: ReadPermission
  package var write: WritePermission
  /// The only name that an entry may have; nil if any name is allowed.
  package var onlyName: String?
  /// Whether input may spell `ServiceSubset` as `service_subset`.
  package var acceptsSnakeCase = true
  /// Whether `Kind` is part of the content hash. It is not for kinds whose wire format lacks the field.
  package var hashesKind = true
  /// Whether each datacenter's servers derive the entries from others. Users cannot write them, and they are not replicated.
  package var isServerManaged = false
  /// Whether each namespace has its own entries. If not, the entries of the default namespace apply to all namespaces.
  package var isNamespaced = true
}

/// A config entry with a status, which only the servers may set.
package protocol StatusRecord: ConfigEntryRecord {
  var status: GatewayStatus { get set }
}

extension ConfigEntry {
  /// The other services that a writer needs read permission on, sorted. Services in other partitions are left out,
  /// because their partitions' exports control access.
  package var referencedServices: [ServiceName] {
    let names = (record as? any ConfigEntryDefinition)?.referencedServices ?? []
    return Set(names).subtracting([record.service]).filter { $0.scope.isInSamePartition(as: scope) }.sorted {
      $0.precedes($1)
    }
  }
}
