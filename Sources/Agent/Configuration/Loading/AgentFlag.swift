import Model

/// One flag of `consul agent`.
///
/// The command line parser and the usage text both use the list of all flags (`AgentFlag.all`).
package struct AgentFlag: Sendable {
  /// The kind of value.
  package enum Kind: Sendable, Equatable {
    /// No value, or `=true` or `=false`.
    case bool
    case int
    case string
    /// A string that may be given several times; the values form a list.
    case strings
    /// `key:value`, may be given several times.
    case pairs
  }

  /// What the flag sets.
  package enum Target: Sendable, Equatable {
    /// An option in `SettingTable`.
    case setting(String)
    case configFile, configDirectory, configFormat, fragment, development
  }

  /// Without the hyphen.
  package let name: String
  package let kind: Kind
  package let target: Target
  /// For the usage text.
  package let meaning: String

  /// The value's name in the usage text; nil for flags without one.
  package var valueName: String? {
    switch (kind, target) {
    case (.bool, _): nil
    case (.pairs, _): "key:value"
    case (_, .configFormat): "string"
    default: "value"
    }
  }

  init(_ name: String, _ kind: Kind, _ path: String, _ meaning: String) {
    self.init(name, kind, target: .setting(path), meaning)
  }

  init(_ name: String, _ kind: Kind, target: Target, _ meaning: String) {
    self.name = name
    self.kind = kind
    self.target = target
    self.meaning = meaning
  }
}
