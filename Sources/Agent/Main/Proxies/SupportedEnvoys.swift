/// The releases of Envoy that this program supports: the source of `xDS.SupportedProxies`, the version check of
/// `consul connect envoy` and the table in `docs/guides/mesh.md`.
package enum SupportedEnvoys {
  /// Those that the integration tests run, the newest first.
  package static let tested = ["1.40.0"]

  /// The oldest that Consul 1.21.4 supports. Every release from its series on is accepted, tested or not.
  package static let oldest = "1.31.8"

  /// What an agent announces. Nomad takes the first for the tag of its image, and `consul connect envoy`, also that of earlier
  /// releases, refuses a series before that of the last.
  static let announced = tested + [oldest]
}
