package import Model

/// Finds checks that are valid, but can never pass because of how their address is written.
package enum CheckAddresses {
  private static let holders: Set = ["service", "services", "connect", "sidecarservice", "sidecar_service"]

  /// - Parameter definition: a configuration file, or a service definition in the API's format.
  package static func warnings(in definition: Dynamic) -> [String] {
    (definition.object ?? DynamicObject()).flatMap { key, value -> [String] in
      let blocks = value.array ?? [value]
      if ["check", "checks"].contains(key.lowercased()) { return blocks.flatMap(warnings(ofCheck:)) }
      return holders.contains(key.lowercased()) ? blocks.flatMap(warnings(in:)) : []
    }
  }

  private static func warnings(ofCheck check: Dynamic) -> [String] {
    (check.object ?? DynamicObject()).compactMap { key, value in
      guard let address = value.string, !address.isEmpty else { return nil }
      let hasScheme = address.contains("://")
      switch key.lowercased() {
      case "http" where !hasScheme:
        return "The check of \(address.goQuoted) will always fail: begin its URL with http:// or https://"
      case "tcp", "udp", "h2ping":
        guard hasScheme || !address.contains(":") else { return nil }
        return "The \(key.lowercased()) check of \(address.goQuoted) will always fail: write its address as HOST:PORT"
      default: return nil
      }
    }
  }
}
