/// The releases of Envoy that this program supports: the source of `xDS.SupportedProxies`, the version check of
/// `consul connect envoy` and the table in `docs/guides/mesh.md`.
package enum SupportedEnvoys {
  /// Those that the integration tests run, the newest first.
  package static let tested = ["1.40.0"]

  /// The oldest that Consul 1.21.4 supports. Every release from its series on is accepted, tested or not.
  package static let oldest = "1.31.8"

  /// The versions that an agent announces. Nomad uses the first as its image tag. `consul connect envoy`, including that of
  /// earlier releases, rejects any series older than the last.
  static let announced = tested + [oldest]
}
