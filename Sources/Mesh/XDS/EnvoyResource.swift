import Model
import ProconsulEnvoyMessages
import Basics
import Crypto

/// # XDS
///
/// Translates a `ProxySnapshot` into Envoy's clusters, endpoints, listeners, routes and secrets, with the names and
/// settings that Consul gives them. Pure functions; the control plane decides when to send what.

/// A named, encoded xDS resource.
package struct EnvoyResource: Sendable, Equatable {
  package var type: EnvoyResourceType
  package var name: String
  /// The message in protobuf, without its type.
  package var bytes: [UInt8]
  /// A hash of `bytes`.
  package var version: String

  package init(_ type: EnvoyResourceType, _ name: String, _ bytes: [UInt8], version: String) {
    self.type = type
    self.name = name
    self.bytes = bytes
    self.version = version
  }

  /// - Parameter message: the resource, which includes its name.
  init(_ type: EnvoyResourceType, _ message: Dynamic) throws(EnvoyMessageError) {
    self.init(type, message["name"]?.string ?? "", try EnvoyMessages.encode(message, as: type.rawValue))
  }

  init(_ type: EnvoyResourceType, _ name: String, _ bytes: [UInt8]) {
    self.init(type, name, bytes, version: Hexadecimal.text(SHA256.hash(data: bytes).prefix(16)))
  }
}

/// The resource types in delivery order: referenced resources come first.
package enum EnvoyResourceType: String, Sendable, CaseIterable {
  case cluster = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
  case endpoints = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
  case listener = "type.googleapis.com/envoy.config.listener.v3.Listener"
  case routes = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration"
  case secret = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"
  /// A filter's configuration (ECDS), which also takes effect on open connections.
  case filter = "type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig"
}
