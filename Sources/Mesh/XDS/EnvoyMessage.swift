package import Model
package import ProconsulProxySpec

/// A resource before encoding, while extensions can still modify it.
package struct EnvoyMessage: Sendable, Equatable {
  package var type: EnvoyResourceType
  package var name: String
  /// In the JSON form of Envoy's documentation, with camelCase names.
  package var message: Dynamic
  /// The service that it leads to; "" for the proxy's own service, or if there are several.
  package var upstream: String
  /// Whether it handles inbound or outbound traffic.
  package var direction: TrafficDirection
  /// The part of the snapshot that it represents: a listener's id, or a cluster's or route table's name; nil if none.
  var origin: String?

  package init(
    _ type: EnvoyResourceType, _ name: String, _ message: Dynamic, upstream: String = "", direction: TrafficDirection
  ) {
    self.type = type
    self.name = name
    self.message = message
    self.upstream = upstream
    self.direction = direction
  }
}
