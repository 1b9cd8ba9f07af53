import Model

extension RuntimeConfiguration {
  package struct TLS: Sendable, Equatable {
    package enum Version: String, Sendable, CaseIterable {
      case automatic = "TLS_AUTO"
      case tls10 = "TLSv1_0"
      case tls11 = "TLSv1_1"
      case tls12 = "TLSv1_2"
      case tls13 = "TLSv1_3"

      /// The name before Consul 1.12, which `auto_config` still uses on the wire.
      package var legacyName: String? {
        switch self {
        case .automatic: nil
        case .tls10: "tls10"
        case .tls11: "tls11"
        case .tls12: "tls12"
        case .tls13: "tls13"
        }
      }

      package init?(legacyName: String) {
        guard let version = Self.allCases.first(where: { $0.legacyName == legacyName.lowercased() }) else { return nil }
        self = version
      }
    }

    package enum Curve: String, Sendable, CaseIterable {
      case x25519MLKEM768 = "X25519MLKEM768"
      case x25519 = "X25519"
      case p256 = "P-256"
      case p384 = "P-384"
      case p521 = "P-521"

      /// Also takes the names that Go and OpenSSL have for the NIST curves, in any case of letters.
      init?(name: String) {
        let found = Self.allCases.first { curve in
          let bits = curve.rawValue.dropFirst(2)
          let others = curve.rawValue.hasPrefix("P-") ? ["p\(bits)", "curvep\(bits)", "secp\(bits)r1"] : []
          return (others + [curve.rawValue.lowercased()]).contains(name.lowercased())
        }
        guard let found else { return nil }
        self = found
      }
    }

    /// TLS settings of one interface, including `tls.defaults`.
    package struct Interface: Sendable, Equatable {
      package var caFile = ""
      package var caPath = ""
      package var certFile = ""
      package var keyFile = ""
      package var minVersion = Version.tls12
      /// Cipher suites up to TLS 1.2; empty: the library's defaults.
      package var cipherSuites: [String] = []
      /// For the key exchange, the preferred one first; empty: the library's defaults.
      package var curves: [Curve] = []
      package var verifyIncoming = false
      package var verifyOutgoing = false
      package var verifyServerHostname = false
      /// Whether the interface presents the certificate issued by the servers.
      package var useAutomaticCertificate = false

      package var hasAuthority: Bool { !(caFile.isEmpty && caPath.isEmpty) }
      package var hasCertificate: Bool { !certFile.isEmpty && !keyFile.isEmpty }
    }

    package var https: Interface
    package var grpc: Interface
    package var internalRPC: Interface
    /// The name in the certificate; empty: the node name.
    package var serverName: String

    init(_ reader: inout SettingReader) throws(ConfigurationError) {
      let misplaced = ["tls.grpc", "tls.https"].first { reader.values["\($0).verify_server_hostname"] != nil }
      guard misplaced == nil else {
        throw .invalid(
          "verify_server_hostname applies only to RPCs to servers: move it to tls.internal_rpc or tls.defaults")
      }
      var defaults = Interface()
      Self.fill(&defaults, &reader, "tls.defaults")
      https = defaults
      grpc = defaults
      internalRPC = defaults
      Self.fill(&https, &reader, "tls.https")
      Self.fill(&grpc, &reader, "tls.grpc")
      Self.fill(&internalRPC, &reader, "tls.internal_rpc")
      https.verifyServerHostname = false
      grpc.verifyServerHostname = false
      // The agent opens no gRPC connections.
      grpc.verifyOutgoing = false
      grpc.useAutomaticCertificate = reader.bool("tls.grpc.use_auto_cert")
      // Checking the host name implies verifying the certificate.
      if internalRPC.verifyServerHostname { internalRPC.verifyOutgoing = true }
      serverName = reader.string("server_name")
    }

    /// Overrides values with those set in this block.
    private static func fill(_ interface: inout Interface, _ reader: inout SettingReader, _ block: String) {
      let values = reader.values
      interface.caFile = values["\(block).ca_file"]?.string ?? interface.caFile
      interface.caPath = values["\(block).ca_path"]?.string ?? interface.caPath
      interface.certFile = values["\(block).cert_file"]?.string ?? interface.certFile
      interface.keyFile = values["\(block).key_file"]?.string ?? interface.keyFile
      interface.verifyIncoming = values.optionalBool("\(block).verify_incoming") ?? interface.verifyIncoming
      interface.verifyOutgoing = values.optionalBool("\(block).verify_outgoing") ?? interface.verifyOutgoing
      interface.verifyServerHostname =
        values.optionalBool("\(block).verify_server_hostname") ?? interface.verifyServerHostname
      if let text = values.nonEmptyString("\(block).tls_min_version") {
        interface.minVersion = version(text, &reader, "\(block).tls_min_version") ?? interface.minVersion
      }
      if let text = values.nonEmptyString("\(block).tls_cipher_suites") {
        interface.cipherSuites = suites(text, interface.minVersion, &reader, "\(block).tls_cipher_suites")
      }
      if let text = values.nonEmptyString("\(block).tls_ecdh_curves") {
        interface.curves = curves(text, &reader, "\(block).tls_ecdh_curves")
      }
    }

    private static func curves(_ text: String, _ reader: inout SettingReader, _ path: String) -> [Curve] {
      var curves: [Curve] = []
      for name in text.split(separator: ",", omittingEmptySubsequences: false).map(\.trimmed) {
        guard let curve = Curve(name: name) else {
          let known = Curve.allCases.map(\.rawValue).joined(separator: ", ")
          reader.problem("\(path): unknown curve \"\(name)\": choose from [\(known)]")
          continue
        }
        if !curves.contains(curve) { curves.append(curve) }
      }
      return curves
    }

    private static func version(_ text: String, _ reader: inout SettingReader, _ path: String) -> Version? {
      if let version = Version(rawValue: text) { return version }
      let known = Version.allCases.map(\.rawValue).joined(separator: ", ")
      reader.problem(
        "\(path): unknown TLS version \(text): choose from [\(known)]")
      return nil
    }

    private static func suites(
      _ text: String, _ version: Version, _ reader: inout SettingReader, _ path: String
    ) -> [String] {
      guard version != .tls13 else {
        reader.problem("\(path): TLS 1.3 has fixed cipher suites: remove this option, or lower tls_min_version")
        return []
      }
      let names = text.split(separator: ",").map(\.trimmed)
      for name in names where !supportedSuites.contains(name) {
        reader.problem(
          "\(path): \(MatchedPhrase.Output.unknownCipherSuite) \(name)")
      }
      return names.filter { supportedSuites.contains($0) }
    }

    /// Supported cipher suites up to TLS 1.2 (IANA names).
    package static let supportedSuites: Set<String> = [
      "TLS_RSA_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_256_CBC_SHA", "TLS_RSA_WITH_AES_128_GCM_SHA256",
      "TLS_RSA_WITH_AES_256_GCM_SHA384", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
      "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
      "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
      "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
      "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
      "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    ]
  }
}
