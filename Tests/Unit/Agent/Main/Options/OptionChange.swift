import Model

@testable import ProconsulAgentConfiguration

/// The configuration with and without one option, or one member of an option's blocks.
struct OptionChange {
  let setting: Setting
  let old: RuntimeConfiguration
  /// Nil if the sample is refused.
  let new: RuntimeConfiguration?
  /// The path from the root to each property that differs.
  let differences: [[ConfigurationProperty]]

  private init(setting: Setting, old: RuntimeConfiguration, new: RuntimeConfiguration?) {
    self.setting = setting
    self.old = old
    self.new = new
    differences = new.map { Self.differences(old, $0, []) } ?? []
  }

  /// Other options that must be set for an option to be valid or take effect.
  private static let companions: [String: [String: Dynamic]] = [
    "bootstrap": ["server": true], "bootstrap_expect": ["server": true],
    "connect.enable_mesh_gateway_wan_federation": ["server": true, "connect.enabled": true],
    "partition": ["tenancy.enabled": true], "tenancy.claim_enterprise": ["tenancy.enabled": true],
    "enrollment.init": ["server": true], "enrollment.restore_from": ["server": true, "enrollment.init": true],
    "enrollment.restore_identity_file": [
      "server": true, "enrollment.init": true, "enrollment.restore_from": "backup.snap",
    ],
    "primary_gateways": ["server": true, "primary_datacenter": "primary"],
    "addresses.https": ["ports.https": 8501], "addresses.grpc": ["ports.grpc": 8502, "ports.grpc_tls": 8503],
    "addresses.grpc_tls": ["ports.grpc_tls": 8503], "ports.grpc": ["ports.grpc_tls": 8503],
    "auto_config.enabled": [
      "auto_config.intro_token": "a", "auto_config.server_addresses": ["192.0.2.7"],
      "tls.defaults.verify_outgoing": true,
    ],
    "auto_config.authorization.enabled": [
      "server": true, "auto_config.authorization.static.jwks_url": "http://127.0.0.7",
    ],
  ]

  /// The change of an option, followed by that of each member of its blocks.
  static func all(of setting: Setting, _ samples: OptionSamples) throws -> [OptionChange] {
    func load(_ value: Dynamic?) throws -> RuntimeConfiguration {
      var flags = AgentFlags()
      flags.fragments = ["data_dir = \"/nowhere\" bind_addr = \"127.0.0.1\"", samples.base]
      for (path, value) in companions[setting.path] ?? [:] { flags.values[path] = value }
      flags.values[setting.path] = value
      return try ConfigurationLoader(flags: flags).load().configuration
    }
    let value = samples.value(of: setting)
    let new = value.flatMap { try? load($0) }
    var changes = [OptionChange(setting: setting, old: try load(nil), new: new)]
    guard let value, let new else { return changes }
    switch setting.type {
    case .blocks(let members), .namedBlocks(let members):
      for member in members {
        let nested = member.moved(to: "\(setting.path).\(member.path)")
        let changed = samples.value(of: nested).flatMap { try? load(blocks(value, with: member.path, $0)) }
        changes.append(OptionChange(setting: nested, old: new, new: changed))
      }
    default: break
    }
    return changes
  }

  /// Blocks in a list or by name, each with one member set.
  private static func blocks(_ blocks: Dynamic, with name: String, _ value: Dynamic) -> Dynamic {
    func changed(_ block: Dynamic) -> Dynamic {
      .object(DynamicObject((block.object?.members ?? []).filter { $0.key != name } + [(name, value)]))
    }
    if let list = blocks.array { return .array(list.map(changed)) }
    return .object(DynamicObject((blocks.object?.members ?? []).map { ($0.key, changed($0.value)) }))
  }

  private static func differences(_ a: Any, _ b: Any, _ path: [ConfigurationProperty]) -> [[ConfigurationProperty]] {
    // The values as they were written differ for every option.
    if a is SettingValues { return [] }
    if let a = a as? any Equatable, isEqual(a, b) { return [] }
    let (left, right) = (Mirror(reflecting: a), Mirror(reflecting: b))
    guard let owner = ConfigurationProperty.type(of: a), left.displayStyle != .enum,
      left.children.count == right.children.count
    else { return [path] }
    return zip(left.children, right.children).flatMap { one, other in
      let step = one.label.map { [ConfigurationProperty(owner: owner, name: $0)] } ?? []
      return differences(one.value, other.value, path + step)
    }
  }

  private static func isEqual<Value: Equatable>(_ a: Value, _ b: Any) -> Bool { a == b as? Value }
}
