import Model

extension EnvoyResource {
  /// A variant of the resource that Envoy examines again. Envoy remembers the hash of a secret before loading it, so it
  /// acknowledges a repeat of a rejected secret without loading it. To change the hash, a certificate gets a
  /// `password`, which is ignored for its unencrypted key.
  package func distinguished(by mark: String) -> EnvoyResource {
    guard type == .secret, !name.hasPrefix(NamedSecret.rootsPrefix),
      let password = try? EnvoyResource(type, ["tlsCertificate": ["password": ["inlineString": .string(mark)]]])
    else { return self }
    // Protobuf merges concatenated messages.
    return EnvoyResource(type, name, bytes + password.bytes, version: version)
  }
}
