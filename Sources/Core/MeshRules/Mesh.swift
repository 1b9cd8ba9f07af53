package import Model

/// # MeshRules
///
/// The semantics of config entries: validation of single entries (`Entries`) and of their dependencies (`EntryGraph`),
/// discovery chains (`DiscoveryChain`), the binding of routes to API gateways (`Gateways`), intentions (`Intentions`),
/// the effects of a change (`Preview`), and the names that proxies use (`MeshNames`). Pure functions over the records
/// of `Model`. This module does not know the state store, requests, sockets or clocks.

/// The config entries of one namespace, and the entries that apply to all namespaces.
package protocol ConfigEntrySource {
  var scope: Scope { get }
  /// All namespaces of the source's partition.
  var scopes: [Scope] { get }
  /// All namespaces of all partitions.
  var allScopes: [Scope] { get }

  /// The entries of another namespace.
  func `in`(_ scope: Scope) -> Self

  /// The entry with this kind and name, compared case-insensitively.
  func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind?
  /// All entries of this kind, in byte order of their lower-case names.
  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind]
  /// At least the entries of this kind that have the service among their `destinations`, in any order.
  func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind]
}

extension ConfigEntrySource {
  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ service: ServiceName) -> Kind? {
    (service.scope == scope ? self : self.in(service.scope)).entry(kind, service.name)
  }

  package func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] { entries(kind) }
}

/// Why a config entry was rejected.
package struct ConfigEntryError: Error, Equatable, CustomStringConvertible {
  /// Names the invalid field and the reason.
  package let description: String

  package init(_ description: String) { self.description = description }
}
