import Crypto
package import Model
import ProconsulCertificates
import ProconsulKernel
package import ProconsulStore

/// The configuration of the cluster's CA (`connect`).
package struct AuthoritySettings: Sendable {
  /// The provider of a new cluster.
  package var provider = "consul"
  package var config = DynamicMap()
  /// Whether this is the primary datacenter, which creates the root for all datacenters.
  package var isPrimary = true
  /// The cluster's DNS domain (`domain`), without a dot at its end.
  package var domain = "consul"
  /// Nil where only the built-in provider exists, as in simulations.
  package var externalProviders: (any ExternalCAProviders)?
  /// The DNS names by which external clients reach a gateway, for its certificates. They come from config entries.
  package var gatewayHosts: GatewayHosts = { _, _ in [] }

  package typealias GatewayHosts = @Sendable (_ service: String, StateSnapshot) -> [String]

  package init() {}

  var hasClusterID: Bool { config[Self.clusterIDKey] != nil }

  /// The configuration written by the first leader.
  var initialConfiguration: CAConfiguration {
    var new = CAConfiguration()
    new.provider = provider.isEmpty ? "consul" : provider
    new.config["LeafCertTTL"] = "72h"
    new.config["IntermediateCertTTL"] = "8760h"
    new.config["RootCertTTL"] = "87600h"
    for (key, value) in config.members where key != Self.clusterIDKey { new.config[key] = value }
    new.clusterID = config[Self.clusterIDKey]?.string ?? Identifier.random()
    return new
  }

  private static let clusterIDKey = "ClusterID"
}

/// The validated options that all providers have, and those of the built-in one.
package struct ProviderOptions: Sendable, Equatable {
  package var leafLifetime = GoDuration.hours(72)
  package var intermediateLifetime = GoDuration.hours(8760)
  package var rootLifetime = GoDuration.hours(87600)
  package var keyType = "ec"
  package var keyBits = 256
  /// PEM; empty if the provider generates its own.
  var privateKey = ""
  var rootCertificate = ""
  /// Certificate requests per second; 0 for no limit.
  var requestsPerSecond = 50.0
  /// Concurrent certificate requests; 0 for no limit. Takes precedence over the rate.
  var requestsAtATime = 0

  /// - Throws: `ServerError.rejected` for invalid options.
  init(_ config: DynamicMap) throws(ServerError) {
    var problems: [String] = []
    func duration(_ name: String, _ value: inout GoDuration) {
      guard let given = config[name], given != .null else { return }
      if let text = given.string, let duration = GoDuration(text) {
        value = duration
      } else if let number = given.int {
        value = GoDuration(nanoseconds: number)
      } else {
        problems.append("\(name) is not a duration: \(GoDuration.reason(given.string ?? ""))")
      }
    }
    /// Numbers may be given as strings, and vice versa. Nil for missing values.
    func given<Value>(_ name: String, _ type: String, _ convert: (Dynamic) -> Value?) -> Value? {
      guard let value = config[name], value != .null else { return nil }
      if let converted = convert(value) { return converted }
      problems.append("\(name) must be of type \(type), not \(value.json)")
      return nil
    }
    let wantsRoot = config["RootCertTTL"] != nil
    duration("LeafCertTTL", &leafLifetime)
    duration("IntermediateCertTTL", &intermediateLifetime)
    duration("RootCertTTL", &rootLifetime)
    if let type = given("PrivateKeyType", "string", \.scalarText), !type.isEmpty { keyType = type }
    keyBits = keyType == "rsa" ? 2048 : 256
    if let bits = given("PrivateKeyBits", "int", \.wholeNumber), bits != 0 { keyBits = bits }
    privateKey = given("PrivateKey", "string", \.scalarText) ?? ""
    rootCertificate = given("RootCert", "string", \.scalarText) ?? ""
    if let rate = given("CSRMaxPerSecond", "float32", \.realNumber) { requestsPerSecond = rate }
    if let count = given("CSRMaxConcurrent", "int", \.wholeNumber) { requestsAtATime = count }
    if !problems.isEmpty {
      throw Self.refused(problems.joined(separator: "; "))
    }
    try checkLifetimes(wantsRoot: wantsRoot)
    try checkKey()
  }

  private static func refused(_ text: String) -> ServerError { .rejected("invalid CA configuration: \(text)") }

  private func checkLifetimes(wantsRoot: Bool) throws(ServerError) {
    guard leafLifetime >= .hours(1) else {
      throw Self.refused("LeafCertTTL is too short: use at least \(GoDuration.hours(1))")
    }
    guard leafLifetime <= .hours(8760) else {
      throw Self.refused("LeafCertTTL is too long: use at most \(GoDuration.hours(8760))")
    }
    let least = GoDuration(nanoseconds: leafLifetime.nanoseconds &* 3)
    guard intermediateLifetime >= least else {
      throw Self.refused("IntermediateCertTTL is under three times LeafCertTTL: use at least \(least)")
    }
    guard rootLifetime > intermediateLifetime else {
      throw Self.refused(
        "RootCertTTL \(rootLifetime) must exceed IntermediateCertTTL \(intermediateLifetime)")
    }
  }

  private func checkKey() throws(ServerError) {
    switch keyType {
    case "ec":
      guard [224, 256, 384, 521].contains(keyBits) else {
        throw Self.refused("unsupported PrivateKeyBits for an EC key: use 224, 256, 384 or 521")
      }
    case "rsa":
      guard [2048, 4096].contains(keyBits) else {
        throw Self.refused("unsupported PrivateKeyBits for an RSA key: use 2048 or 4096")
      }
    default: throw Self.refused("unsupported PrivateKeyType: use ec or rsa")
    }
  }

  /// Identifies the options that determine the root: a change requires a new root.
  var providerID: String {
    HexadecimalPairs.text(
      SHA256.hash(data: Array("\(privateKey),\(rootCertificate),\(keyType),\(keyBits),true".utf8)))
  }

  /// The same for releases of Consul that leave out the kind of key, such as 1.8.
  var olderProviderID: String {
    HexadecimalPairs.text(SHA256.hash(data: Array("\(privateKey),\(rootCertificate),true".utf8)))
  }

  var keyKind: PrivateKey.Kind? {
    switch (keyType, keyBits) {
    case ("rsa", let bits): .rsa(bits: bits)
    case (_, 256): .p256
    case (_, 384): .p384
    case (_, 521): .p521
    default: nil
    }
  }
}

extension Dynamic {
  fileprivate var realNumber: Double? {
    switch self {
    case .double(let value): value
    case .int(let value): Double(value)
    case .string(let text): text.isEmpty ? 0 : Double(text).flatMap { $0.isFinite ? $0 : nil }
    default: nil
    }
  }

  /// JSON numbers may have a fraction.
  fileprivate var wholeNumber: Int? { realNumber.flatMap { Int(exactly: $0) } }
}
