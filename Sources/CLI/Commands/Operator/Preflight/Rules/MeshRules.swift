import Basics
import Model
import ProconsulAgentConfiguration
import ProconsulBaseSubjects
import ProconsulCertificates
import ProconsulMeshRules

/// Config entries and the CA, judged by the rules for writing them.
enum MeshRules {
  /// The kinds to ask for: those that users write, and those that only Consul has.
  static var entryKinds: [String] {
    let foreign = ["control-plane-request-limit", "rate-limit", "inference-gateway"]
    return ConfigEntryKind.allCases.filter { !$0.traits.isServerManaged }.map(\.rawValue)
      + foreign.filter { ConfigEntryKind(rawValue: $0) == nil }
  }

  /// - Parameter shown: an element of `GET /v1/config/KIND`.
  static func findings(entry shown: Dynamic) -> [Finding] {
    let kindName = shown["Kind"]?.string ?? ""
    let item = "\(kindName)/\(shown["Name"]?.string ?? kindName)"
    guard let kind = ConfigEntryKind(rawValue: kindName) else {
      return [.rejected(.configEntries, "it has no config entries of kind \(kindName)", item: item)]
    }
    let known = KnownFields(shown, kind.type)
    let findings = known.findings(.configEntries, item: item)
    do throws(ConfigEntryError) {
      let entry = try ConfigEntry(body: known.value).prepared()
      return findings + differences(entry, shown: shown, item: item)
    } catch {
      return findings + [.rejected(.configEntries, error, item: item)]
    }
  }

  /// Valid entries that need attention.
  private static func differences(_ entry: ConfigEntry, shown: Dynamic, item: String) -> [Finding] {
    var findings = entry.hasProxyCode ? [proxyCode(.configEntries, item: item)] : []
    if entry.kind == .proxyDefaults {
      findings += self.findings(proxyConfig: DynamicMap(shown["Config"]?.object ?? .init()), .configEntries, item: item)
    }
    return findings
  }

  static func findings(proxyConfig: DynamicMap, _ area: PreflightArea, item: String) -> [Finding] {
    guard let template = proxyConfig[EnvoyBootstrap.templateOption]?.string, !template.isEmpty else { return [] }
    var sample = EnvoyBootstrap(proxyID: "proxy", service: "service")
    sample.options.members = proxyConfig.members
    // These may name variables of the proxy's environment.
    for option in ["envoy_statsd_url", "envoy_dogstatsd_url"] where proxyConfig[option] != nil {
      sample.options.members[option] = "udp://127.0.0.1:8125"
    }
    do {
      _ = try sample.fill(template)
      return []
    } catch {
      return [.rejected(area, error.text, item: item)]
    }
  }

  static func proxyCode(_ area: PreflightArea, item: String) -> Finding {
    Finding(
      .warning, area, "Writing Lua, Wasm or envoy_…_json options requires mesh:write.",
      remedy: "Add mesh = \"write\" to the tokens that write them. What is stored keeps working.", item: item)
  }

  /// - Parameter shown: the response of `GET /v1/connect/ca/configuration`.
  static func findings(caConfiguration shown: Dynamic) -> [Finding] {
    let provider = shown["Provider"]?.string ?? ""
    return ReportedConfiguration(caProvider: provider, config: shown["Config"]?.object ?? DynamicObject()).errors.map {
      Finding(
        .critical, .ca, "Proconsul could not issue certificates with this CA configuration: \($0)",
        remedy: "Change it with \"consul connect ca set-config\".", item: provider)
    }
  }

  /// - Parameter root: an element of `Roots` in `GET /v1/connect/ca/roots`.
  static func findings(root: Dynamic) -> [Finding] {
    let chain = [root["RootCert"] ?? ""] + (root["IntermediateCerts"]?.array ?? [])
    do throws(CertificatesError) {
      for pem in chain { _ = try SignedCertificate(pem: pem.string ?? "") }
      return []
    } catch {
      return [
        Finding(
          root["Active"] == true ? .critical : .warning, .ca, "Proconsul cannot use a CA certificate: \(error)",
          remedy: "Rotate the root to an RSA key, or an EC key of 256 bits or more.", item: root["ID"]?.string)
      ]
    }
  }
}
