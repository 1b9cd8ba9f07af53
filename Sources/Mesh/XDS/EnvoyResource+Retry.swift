import Model

extension EnvoyResource {
  /// The same resource, such that Envoy examines it again. Envoy remembers the hash of a secret before it loads it, and acknowledges
  /// a rejected one that is repeated without loading it. So a certificate gets a `password`, which its unencrypted key ignores.
  package func distinguished(by mark: String) -> EnvoyResource {
    guard type == .secret, !name.hasPrefix(NamedSecret.rootsPrefix),
      let password = try? EnvoyResource(type, ["tlsCertificate": ["password": ["inlineString": .string(mark)]]])
    else { return self }
    // Protobuf merges messages that follow each other.
    return EnvoyResource(type, name, bytes + password.bytes, version: version)
  }
}
