import Model

/// Why an option is accepted but has no effect.
package enum Inert: Sendable, Equatable {
  /// The feature does not exist. Setting the option logs a warning.
  case unsupported(_ reason: String)
  /// The option is unnecessary: the agent always works this way, or has nothing to tune.
  case unnecessary(_ reason: String)

  package var reason: String {
    switch self {
    case .unsupported(let reason), .unnecessary(let reason): reason
    }
  }

  // MARK: Shared reasons

  static let noReleaseSearch = unnecessary("the agent never checks for updates")
  static let noProviderScripts = unsupported("the web UI reads metrics from Prometheus only")
  static let noCirconus = unsupported("Circonus is not supported")
  static let noCloud = unsupported("hosted control planes are not supported")
  static let ownLogStore = unnecessary("the Raft log has its own format with checksums")
}

extension RuntimeConfiguration {
  /// A warning for each configured option that requests an unsupported feature.
  package var inertWarnings: [String] {
    SettingTable.all.compactMap { setting in
      guard case .unsupported(let reason) = setting.inert, let value = settings[setting.path], Self.asks(value) else {
        return nil
      }
      let usual = isDevelopment ? DevelopmentMode.values[setting.path] ?? setting.defaultValue : setting.defaultValue
      return value == usual ? nil : "The '\(setting.path)' option has no effect: \(reason)."
    }
  }

  /// Whether the value requests anything: `false`, `-1` and empty strings disable the option.
  private static func asks(_ value: Dynamic) -> Bool {
    switch value {
    case .null: false
    case .bool(let value): value
    case .int(let value): value > 0
    case .string(let text): !text.isEmpty
    case .array(let elements): !elements.isEmpty
    case .object(let members): !members.isEmpty
    default: true
    }
  }
}
