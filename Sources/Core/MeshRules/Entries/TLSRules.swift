import Model

/// TLS versions, cipher suites and curves in config entries.
enum TLSRules {
  /// In ascending order, after the one for no limit.
  static let versions = ["TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"]

  /// Envoy's cipher suites for TLS up to 1.2 (Envoy documentation, "TLS parameters").
  static let cipherSuites: Set<String> = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
    "TLS_RSA_WITH_AES_128_GCM_SHA256", "TLS_RSA_WITH_AES_128_CBC_SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
    "TLS_RSA_WITH_AES_256_GCM_SHA384", "TLS_RSA_WITH_AES_256_CBC_SHA",
  ]

  /// The groups for the key exchange that both Envoy and the built-in proxy have, by Envoy's names.
  static let curves = [postQuantumCurve, "X25519", "P-256", "P-384", "P-521"]
  /// It exists only in TLS 1.3.
  private static let postQuantumCurve = "X25519MLKEM768"

  /// - Parameter prefix: the location, including the separator before the error.
  static func check(curves names: [String], maximum: String, prefix: String) throws(ConfigEntryError) {
    var seen: Set<String> = []
    for name in names {
      try require(
        curves.contains(name),
        "\(prefix)ECDHCurves lists the unknown curve \(name.goQuoted); choose from \(curves.joined(separator: ", "))")
      try require(seen.insert(name).inserted, "\(prefix)ECDHCurves lists \(name) twice; remove one")
    }
    try require(
      names != [postQuantumCurve] || ["", "TLS_AUTO", "TLSv1_3"].contains(maximum),
      "\(prefix)\(postQuantumCurve) needs TLSv1_3; raise TLSMaxVersion, or add another curve")
  }

  /// - Parameter prefix: the location, including the separator before the error.
  static func check(
    minimum: String, maximum: String, suites: [String], prefix: String = ""
  ) throws(ConfigEntryError) {
    for version in [minimum, maximum] where !version.isEmpty {
      try require(
        versions.contains(version),
        "\(prefix)unknown TLS version \(version); use one of \(versions.joined(separator: ", "))")
    }
    if let low = versions.firstIndex(of: minimum), let high = versions.firstIndex(of: maximum), high > 0, high < low {
      throw ConfigEntryError(
        "\(prefix)no TLS version fits: the maximum \(maximum) is below the minimum \(minimum); swap or change them")
    }
    guard !suites.isEmpty else { return }
    try require(
      minimum != "TLSv1_3",
      "\(prefix)CipherSuites have no effect from \(minimum) on; remove them, or lower the minimum version")
    for suite in suites {
      try require(
        cipherSuites.contains(suite),
        "\(prefix)Envoy does not support the cipher suite \(suite); use one such as "
          + "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")
    }
  }
}
