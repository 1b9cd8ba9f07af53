package import Model

extension MeshDefaults: EntryRules {
  func validate() throws(ConfigEntryError) {
    try checkMeta()
    for (direction, settings) in [("incoming", tls?.incoming), ("outgoing", tls?.outgoing)] {
      guard let settings else { continue }
      try TLSRules.check(
        minimum: settings.tlsMinVersion, maximum: settings.tlsMaxVersion, suites: settings.cipherSuites,
        prefix: "TLS.\(direction): ")
      try TLSRules.check(curves: settings.ecdhCurves, maximum: settings.tlsMaxVersion, prefix: "TLS.\(direction): ")
    }
    try http?.incoming?.requestNormalization?.check()
  }
}

extension MeshDefaults {
  /// Why two proxies with these settings cannot complete a handshake; nil if they can.
  package var handshakeObstacle: String? {
    let sides = [tls?.incoming, tls?.outgoing].map { $0 ?? MeshDirectionalTLSConfig() }
    // The names of versions sort in their order. The defaults are those of the built-in proxy.
    let lowest = sides.map { $0.tlsMinVersion.hasPrefix("TLSv") ? $0.tlsMinVersion : "TLSv1_2" }.max() ?? ""
    let highest = sides.map { $0.tlsMaxVersion.hasPrefix("TLSv") ? $0.tlsMaxVersion : "TLSv1_3" }.min() ?? ""
    if highest < lowest { return "TLS.Incoming and TLS.Outgoing have no version in common" }
    if sides.allSatisfy({ !$0.ecdhCurves.isEmpty }), Set(sides[0].ecdhCurves).isDisjoint(with: sides[1].ecdhCurves) {
      return "TLS.Incoming and TLS.Outgoing have no curve in common"
    }
    let hasSuite = TLSRules.cipherSuites.contains { suite in
      suite.contains("_ECDSA_")
        && sides.allSatisfy { $0.cipherSuites.isEmpty ? !suite.contains("_CBC_") : $0.cipherSuites.contains(suite) }
    }
    if hasSuite || highest == "TLSv1_3" { return nil }
    return "TLS.Incoming and TLS.Outgoing have no cipher suite in common for the ECDSA keys of services"
  }
}

extension RequestNormalization {
  fileprivate func check() throws(ConfigEntryError) {
    try check(
      "PathWithEscapedSlashesAction", pathWithEscapedSlashesAction,
      [
        "IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT",
        "UNESCAPE_AND_FORWARD",
      ])
    try check(
      "HeadersWithUnderscoresAction", headersWithUnderscoresAction, ["ALLOW", "REJECT_REQUEST", "DROP_HEADER"])
  }

  private func check(_ field: String, _ action: String, _ known: [String]) throws(ConfigEntryError) {
    try require(
      action.isEmpty || known.contains(action),
      "unknown RequestNormalization.\(field) \(action); use one of \(known.joined(separator: ", "))")
  }
}
