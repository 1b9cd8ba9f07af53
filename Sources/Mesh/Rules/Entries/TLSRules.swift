import Model

/// TLS versions and cipher suites in config entries.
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
          + "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
    }
  }
}
