import Foundation
import Model
import ProconsulAgentConfiguration
import ProconsulCertificates

/// A valid value for each option that differs from its default.
struct OptionSamples {
  /// With the files that options name.
  let folder: String

  init() throws {
    folder = FileManager.default.temporaryDirectory.path + "/options-\(UUID().uuidString)"
    for path in ["", "/authorities"] {
      try FileManager.default.createDirectory(atPath: folder + path, withIntermediateDirectories: true)
    }
    let validity = try Validity(from: Int64(Date().timeIntervalSince1970) - 60, days: 1)
    let key = try PrivateKey.generate(.p256)
    let authority = try CertificateAuthority.root(
      CertificateTemplate(
        .authority(pathLengthMax: nil), subject: SubjectName(commonName: "authority"), validity: validity,
        usages: [.certificateSigning]), key: key)
    var leaf = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: "agent"), validity: validity, usages: [.digitalSignature])
    leaf.names = AlternativeNames(dnsNames: ["server.dc1.consul", "server.dc2.consul"])
    let files = [
      "ca.pem": authority.certificate.pem, "authorities/ca.pem": authority.certificate.pem,
      "cert.pem": try authority.sign(leaf, for: key.publicKey).pem, "key.pem": key.pem,
    ]
    for (name, text) in files {
      try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8)
      // The same under another name, for options that change.
      try text.write(toFile: "\(folder)/\(name).new", atomically: true, encoding: .utf8)
    }
  }

  func remove() { try? FileManager.default.removeItem(atPath: folder) }

  /// The base configuration of all test agents in HCL: some options take effect only if others are set.
  var base: String {
    """
    acl { enabled = true } ports { grpc = -1 }
    limits { request_limits { mode = "permissive" } } telemetry { dogstatsd_addr = "127.0.0.1:8125" }
    tls { defaults { ca_file = "\(folder)/ca.pem" cert_file = "\(folder)/cert.pem" key_file = "\(folder)/key.pem" } }
    """
  }

  /// Nil for lists and blocks without a sample of their own.
  func value(of setting: Setting) -> Dynamic? {
    if let special = special(setting.path) { return special }
    switch setting.type {
    case .bool: return .bool(setting.defaultValue?.bool != true)
    case .int: return .int((setting.defaultValue?.int ?? 0) + 1)
    case .double: return .double(7.5)
    case .string: return .string("new-\(setting.name)")
    case .duration: return "77s"
    case .strings: return [.string("192.0.2.7")]
    case .stringMap, .object: return ["a": "b"]
    case .durationMap: return ["a": "7s"]
    case .objects, .blocks, .namedBlocks: return nil
    case .definitions(.service): return [["name": .string("new-\(setting.path)")]]
    case .definitions(.check): return [["name": .string("new-\(setting.path)"), "ttl": "10s"]]
    }
  }

  private func special(_ path: String) -> Dynamic? {
    let name = path.split(separator: ".").last ?? ""
    if path.hasPrefix("tls.") {
      switch name {
      case "ca_file": return .string("\(folder)/ca.pem.new")
      case "ca_path": return .string("\(folder)/authorities")
      case "cert_file": return .string("\(folder)/cert.pem.new")
      case "key_file": return .string("\(folder)/key.pem.new")
      case "tls_min_version": return "TLSv1_3"
      case "tls_cipher_suites": return "TLS_RSA_WITH_AES_128_GCM_SHA256"
      case "tls_ecdh_curves": return "P-384"
      default: return nil
      }
    }
    if path.hasPrefix("addresses.") { return "127.0.0.7" }
    if path.hasPrefix("advertise_addr") { return path.hasSuffix("ipv6") ? "2001:db8::7" : "192.0.2.7" }
    if path.hasPrefix("ports."), !path.hasSuffix("_port") { return 9777 }
    switch path {
    case "bind_addr", "client_addr", "serf_lan", "serf_wan": return "127.0.0.7"
    case "serf_lan_allowed_cidrs", "serf_wan_allowed_cidrs": return ["192.0.2.0/24"]
    case "bootstrap_expect": return 3
    case "server_rejoin_age_max": return "77h"
    case "encrypt": return .string(Base64.encode([UInt8](repeating: 7, count: 32)))
    case "connect.ca_provider": return "consul"
    case "connect.virtual_ip_cidr_v4": return "198.18.0.0/16"
    case "connect.virtual_ip_cidr_v6": return "fd00:7::/64"
    case "ui_config.metrics_proxy.base_url", "telemetry.otlp.endpoint", "tracing.otlp.endpoint", "tracing.zipkin.url":
      return "http://127.0.0.7"
    case "ui_config.metrics_proxy.path_allowlist": return ["/new"]
    case "ui_config.metrics_proxy.add_headers": return [["name": "a", "value": "b"]]
    case "ui_config.dashboard_url_templates": return ["service": "http://127.0.0.7"]
    case "telemetry.otlp.protocol", "tracing.otlp.protocol": return "grpc"
    case "tracing.sample_ratio": return .double(0.5)
    case "audit.sink": return ["a": ["path": "audit.json"]]
    case "audit.sink.mode": return "0640"
    case "segments": return [["name": "a"]]
    case "kv_history.prefixes": return [["prefix": "a/"]]
    case "kv_history.prefixes.max_bytes": return 777_777
    case "log_level": return "ERROR"
    case "leave_on_terminate", "acl.enabled": return false
    case "dns_config.recursor_strategy": return "random"
    case "limits.request_limits.mode": return "enforcing"
    case "http_config.allow_write_http_from": return ["192.0.2.0/24"]
    case "telemetry.prefix_filter": return ["+new"]
    case "watches": return [["type": "nodes", "args": ["true"]]]
    case "config_entries.bootstrap": return [["kind": "service-defaults", "name": "new", "protocol": "http"]]
    default: return nil
    }
  }
}
