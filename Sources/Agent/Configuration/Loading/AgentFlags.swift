import Model
import ProconsulHCL

/// The flags of a `consul agent` command line, before any file is read.
package struct AgentFlags: Sendable, Equatable {
  /// Files and directories of `-config-file` and `-config-dir`, in the order of the command line.
  package var configPaths: [String] = []
  /// If set, all files have this format.
  package var configFormat: String?
  /// Fragments of `-hcl`, in order.
  package var fragments: [String] = []
  package var isDevelopment = false
  /// Values of options that flags set.
  package var values = SettingValues()

  package init() {}

  /// Why a flag is invalid.
  package enum Failure: Error, Sendable, Equatable, CustomStringConvertible {
    case invalidValue(name: String, value: String, reason: String)

    package var description: String {
      switch self {
      case .invalidValue(let name, let value, let reason): "invalid value \"\(value)\" for flag -\(name): \(reason)"
      }
    }
  }

  /// Sets one flag; the value is `true` for a boolean flag without one.
  package mutating func set(_ flag: AgentFlag, _ text: String) throws(Failure) {
    switch flag.target {
    case .configFile, .configDirectory: configPaths.append(text)
    case .configFormat: configFormat = text
    case .fragment: fragments.append(text)
    case .development: isDevelopment = try Self.bool(flag, text)
    case .setting(let path): try set(flag, text, at: path)
    }
  }

  private mutating func set(_ flag: AgentFlag, _ text: String, at path: String) throws(Failure) {
    var one = SettingValues()
    switch flag.kind {
    case .bool: one[path] = .bool(try Self.bool(flag, text))
    case .int: one[path] = .int(try Self.int(flag, text))
    case .string: one[path] = .string(text)
    case .strings: one[path] = .array([.string(text)])
    case .pairs:
      let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      one[path] = .object(DynamicObject([(parts[0], .string(parts.count > 1 ? parts[1] : ""))]))
    }
    values.merge(one)
  }

  private static func bool(_ flag: AgentFlag, _ text: String) throws(Failure) -> Bool {
    if let value = Bool(goText: text) { return value }
    throw .invalidValue(name: flag.name, value: text, reason: "strconv.ParseBool: parsing \"\(text)\": invalid syntax")
  }

  private static func int(_ flag: AgentFlag, _ text: String) throws(Failure) -> Int64 {
    if let value = HCL.integer(text) { return value }
    let reason = "strconv.ParseInt: parsing \"\(text)\": invalid syntax"
    throw .invalidValue(name: flag.name, value: text, reason: reason)
  }
}
