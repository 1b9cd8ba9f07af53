import Model
import ProconsulProxySpec

/// A resource before it is encoded, when extensions may still change each of its fields.
package struct EnvoyMessage: Sendable, Equatable {
  package var type: EnvoyResourceType
  package var name: String
  /// In the JSON form of Envoy's documentation, with camelCase names.
  package var message: Dynamic
  /// The service that it leads to; "" for the service of the proxy itself, and for what leads to several.
  package var upstream: String
  /// Whether it is for connections to the service of the proxy or for those that it makes.
  package var direction: TrafficDirection
  /// The part of the snapshot that it stands for: the id of a listener, the name of a cluster or a route table; nil for none.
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
