package import Model

/// One option of the agent: its path in configuration files, type and meaning.
///
/// The table of all options (`SettingTable.all`) drives decoding, defaults, merging, the reload report and the reference page.
/// An option that is not in the table does not exist.
package struct Setting: Sendable {
  /// The path in a configuration file, with blocks separated by dots: `dns_config.node_ttl`.
  package let path: String
  package let type: SettingType
  /// The default. Nil if it depends on other options, as described in `meaning`.
  package let defaultValue: Dynamic?
  package let traits: Traits
  /// The component that applies the option on reload; nil if it needs a restart.
  package let reload: ReloadPart?
  /// If set, the option is accepted but has no effect.
  package let inert: Inert?
  /// For operators, in one or two sentences: meaning, unit, consequence.
  package let meaning: String
  /// The name in `DebugConfig` of `GET /v1/agent/self`, with blocks separated by dots. Nil if not shown directly.
  package let debugName: String?

  package struct Traits: OptionSet, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// An option of a feature that only Consul's commercial edition has: accepted, with a warning.
    package static let enterprise = Traits(rawValue: 1 << 1)
    /// A secret: never shown.
    package static let secret = Traits(rawValue: 1 << 2)
    /// Not available in configuration files, only set by defaults and development mode.
    package static let unwritable = Traits(rawValue: 1 << 3)
    /// An option that Consul does not have.
    package static let ours = Traits(rawValue: 1 << 4)
    /// A string whose absence turns a protection off. JSON's null, which templates write for a missing value, counts as "".
    package static let nullIsEmpty = Traits(rawValue: 1 << 5)
  }

  init(
    _ path: String, _ type: SettingType, default: Dynamic? = nil, traits: Traits = [], reload: ReloadPart? = nil,
    inert: Inert? = nil, debug: String? = nil, _ meaning: String
  ) {
    self.path = path
    self.type = type
    defaultValue = `default`
    self.traits = traits
    self.reload = reload
    self.inert = inert
    self.meaning = meaning
    debugName = debug
  }

  /// The last part of the path.
  package var name: String { path.split(separator: ".").last.map(String.init) ?? path }
}

/// The type of an option.
package indirect enum SettingType: Sendable {
  case bool
  case int
  case double
  case string
  /// A string such as `1h30m`.
  case duration
  case strings
  /// Names to strings.
  case stringMap
  /// Names to durations.
  case durationMap
  /// An object without a fixed shape.
  case object
  /// A list of objects without a fixed shape.
  case objects
  /// A list of blocks with these members (paths are relative to the block).
  case blocks([Setting])
  /// Named blocks with these members.
  case namedBlocks([Setting])
  /// One or more service or check definitions, as described by the records in `Model`.
  case definitions(DefinitionKind)

  package enum DefinitionKind: Sendable { case service, check }

  /// Whether values from several sources are appended instead of replaced.
  var isList: Bool {
    switch self {
    case .strings, .objects, .blocks, .definitions: true
    default: false
    }
  }

  /// Whether values from several sources are merged by key.
  var isMap: Bool {
    switch self {
    case .stringMap, .durationMap, .object, .namedBlocks: true
    default: false
    }
  }

  var expected: ExpectedValue {
    switch self {
    case .bool: .bool
    case .int: .int
    case .double: .double
    case .string: .text
    case .duration: .duration
    case .strings, .objects, .blocks, .definitions: .list
    case .stringMap, .durationMap, .object, .namedBlocks: .block
    }
  }
}
