package import Model

/// Who holds the keys of the mesh's CA. The raw values are those of `Provider` and `connect.ca_provider`.
package enum CAProviderKind: String, Sendable {
  case builtIn = "consul"
  case vault
  case aws = "aws-pca"

  /// Why there is no provider of this name.
  package static func refusal(of name: String) -> String {
    let choice = "use \"consul\", \"vault\" or \"aws-pca\""
    guard name == "pan-distributed-issuer" else { return "unsupported CA provider \"\(name)\": \(choice)" }
    return "unsupported CA provider \"\(name)\": only Consul Enterprise can talk to that issuer; \(choice)"
  }

  /// Validates the options that are specific to this provider.
  ///
  /// - Parameter stored: the configuration in force. Unknown options that it has are tolerated, because Consul stores any.
  package func check(_ config: DynamicMap, isPrimary: Bool, stored: DynamicMap = DynamicMap()) throws(CAOptionError) {
    var reader = CAOptionReader(config.members)
    switch self {
    case .builtIn: return
    case .vault: _ = try VaultOptions(&reader, isPrimary: isPrimary)
    case .aws: _ = try PrivateCAOptions(&reader)
    }
    if try reader.text("PrivateKeyBits") == "224" {
      throw CAOptionError("keys of 224 bits are not supported: set PrivateKeyBits to 256, 384 or 521")
    }
    for name in ["CSRMaxPerSecond", "CSRMaxConcurrent", "PrivateKeyBits"] {
      let text = try reader.text(name)
      guard text.isEmpty || Double(text)?.isFinite == true else { throw CAOptionError("\(name) must be a number") }
    }
    try reader.refuseRest(except: Self.commonOptions + stored.members.map(\.key), of: "the provider \"\(rawValue)\"")
    if self == .vault { try VaultOptions.checkParameters(config, stored: stored) }
  }

  /// The options of all providers. `RotationPeriod` has no meaning, but older releases of Consul put it everywhere.
  private static let commonOptions = [
    "LeafCertTTL", "IntermediateCertTTL", "RootCertTTL", "PrivateKeyType", "PrivateKeyBits", "CSRMaxPerSecond",
    "CSRMaxConcurrent", "ClusterID", "RotationPeriod",
  ]

  /// The configuration with the options of all providers under their API names, however they were written.
  package static func spellingCommonOptions(_ config: DynamicMap) -> DynamicMap {
    let members = config.members.map { key, value in
      (commonOptions.first { CAOptionReader.normalized($0) == CAOptionReader.normalized(key) } ?? key, value)
    }
    return DynamicMap(DynamicObject(members))
  }
}

/// An invalid option of a CA provider. It never contains a secret.
package struct CAOptionError: Error, Equatable, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}
