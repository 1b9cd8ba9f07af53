import Model
import ProconsulMeshRules

/// Validates the options of the CA provider.
enum CertificateAuthoritySettings {
  static func check(_ connect: RuntimeConfiguration.Connect, isPrimary: Bool) throws(ConfigurationError) {
    guard let provider = connect.caProvider.isEmpty ? .builtIn : CAProviderKind(rawValue: connect.caProvider) else {
      throw .invalid("connect.ca_provider: \(CAProviderKind.refusal(of: connect.caProvider))")
    }
    let leaf = try duration(connect, "LeafCertTTL") ?? .hours(72)
    let intermediate = try duration(connect, "IntermediateCertTTL") ?? .hours(8760)
    guard leaf >= .hours(1) else {
      throw .invalid("leaf_cert_ttl is too short: the minimum is \(GoDuration.hours(1))")
    }
    guard leaf <= .hours(8760) else {
      throw .invalid("leaf_cert_ttl is too long: the maximum is \(GoDuration.hours(8760))")
    }
    guard intermediate >= leaf * 3 else {
      throw .invalid("intermediate_cert_ttl must cover three times leaf_cert_ttl: raise it to \(leaf * 3)")
    }
    if let root = try duration(connect, "RootCertTTL"), root <= intermediate {
      throw .invalid("the root must outlive its intermediates: raise root_cert_ttl above \(intermediate)")
    }
    try checkKey(connect)
    do throws(CAOptionError) {
      try provider.check(connect.caConfig, isPrimary: isPrimary)
    } catch {
      throw .invalid("connect.ca_config: \(error)")
    }
  }

  private static func duration(
    _ connect: RuntimeConfiguration.Connect, _ name: String
  ) throws(ConfigurationError) -> GoDuration? {
    guard let value = connect.caConfig[name] else { return nil }
    guard case .string(let text) = value, let duration = GoDuration(text) else {
      let reason = value.string.map { GoDuration.reason($0) } ?? "expected a string such as 72h"
      throw .invalid("connect.ca_config: invalid \(name): \(reason)")
    }
    return duration
  }

  private static func checkKey(_ connect: RuntimeConfiguration.Connect) throws(ConfigurationError) {
    let type = connect.caConfig["PrivateKeyType"]?.string ?? "ec"
    guard let bits = connect.caConfig["PrivateKeyBits"]?.int else {
      guard ["", "ec", "rsa"].contains(type) else { throw .invalid("unknown private_key_type: choose ec or rsa") }
      return
    }
    switch type {
    case "", "ec":
      guard [0, 224, 256, 384, 521].contains(bits) else {
        throw .invalid("unsupported private_key_bits for an EC key: choose 224, 256, 384 or 521")
      }
    case "rsa":
      guard [0, 2048, 4096].contains(bits) else {
        throw .invalid("unsupported private_key_bits for an RSA key: choose 2048 or 4096")
      }
    default: throw .invalid("unknown private_key_type: choose ec or rsa")
    }
  }
}

/// Validates watches and their handlers.
enum WatchSettings {
  static let types: Set<String> = [
    "key", "keyprefix", "services", "nodes", "service", "checks", "event", "connect_roots", "connect_leaf",
    "agent_service",
  ]

  static func problem(_ watch: DynamicMap) -> String? {
    guard let type = watch["type"]?.string, !type.isEmpty else { return "Watch type must be specified" }
    guard types.contains(type) else { return "Unsupported watch type: \(type)" }
    let handlerType = watch["handler_type"]?.string ?? "script"
    switch handlerType {
    case "http":
      let configuration = watch["http_handler_config"]?.singleObject
      guard configuration?["path"]?.string?.isEmpty == false else {
        return "the HTTP handler has no URL: set http_handler_config.path"
      }
    case "script", "":
      let hasHandler = watch["handler"]?.string?.isEmpty == false
      let hasArguments = watch["args"]?.array?.isEmpty == false
      guard hasHandler || hasArguments else { return "the watch has no handler: set args, or handler_type = http" }
      guard !(hasHandler && hasArguments) else { return "the watch has both handler and args: remove one" }
    default: return "Handler type '\(handlerType)' not recognized"
    }
    return nil
  }
}
