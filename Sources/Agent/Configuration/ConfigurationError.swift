import Model
package import ProconsulHCL

/// Why a configuration cannot be used.
package enum ConfigurationError: Error, Sendable, Equatable, CustomStringConvertible {
  /// A source is not valid HCL or JSON.
  case syntax(source: String, HCLError)
  /// A source parses but has invalid content: `unknownKeys` or `wrongTypes`.
  indirect case source(String, ConfigurationError)
  case unknownKeys([String])
  case wrongTypes([String])
  /// Invalid values, with a message for each.
  case invalidValues([String])
  /// Contradictory or missing values.
  case invalid(String)
  case cannotRead(path: String, reason: String)
  case unknownExtension(path: String)
  case unknownFormat

  package var description: String {
    switch self {
    case .syntax(let source, let error): "failed to parse \(source): \(error)"
    case .source(let source, let error): "failed to parse \(source): \(error)"
    case .unknownKeys(let keys):
      ErrorList.text(
        keys.map {
          "invalid config key \($0)"
            + (EnterpriseMesh.refusal(ofField: $0).map { ": \($0)" } ?? SettingTable.root.suggestion(for: $0))
        })
    case .wrongTypes(let messages), .invalidValues(let messages): ErrorList.text(messages)
    case .invalid(let message): message
    case .cannotRead(let path, let reason): "config: Open failed on \(path). \(reason)"
    case .unknownExtension(let path):
      "file \(path) ends in neither .hcl nor .json: rename it, or pass -config-format"
    case .unknownFormat: "unknown -config-format: choose hcl or json"
    }
  }
}
