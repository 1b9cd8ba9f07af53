import Model
import ProconsulFiles
import ProconsulHCL

/// The format of a configuration text.
package enum ConfigurationFormat: String, Sendable, CaseIterable {
  case hcl, json

  /// Determined by the file extension.
  package init?(path: String) {
    if path.hasSuffix(".hcl") {
      self = .hcl
    } else if path.hasSuffix(".json") {
      self = .json
    } else {
      return nil
    }
  }
}

/// A configuration file, or a fragment from the command line.
package struct ConfigurationSource: Sendable, Equatable {
  /// The path, or `flags-0.hcl` for a fragment.
  package var name: String
  package var format: ConfigurationFormat
  package var bytes: [UInt8]

  private func parse() throws(ConfigurationError) -> (document: HCLObject, warnings: [String]) {
    let (text, warnings) = try text()
    do throws(HCLError) {
      switch format {
      case .hcl: return (try HCL.parse(text), warnings)
      case .json: return (try HCL.parseJSON(text), warnings)
      }
    } catch {
      throw .syntax(source: name, error)
    }
  }

  private func text() throws(ConfigurationError) -> (text: String, warnings: [String]) {
    do throws(TextFile.Problem) {
      return (try TextFile.string(bytes), [])
    } catch {
      // Consul replaces invalid bytes in JSON, so such files must be accepted here, too.
      if format == .json, case .notUTF8 = error {
        return (String(decoding: bytes, as: UTF8.self), ["\(name): \(error)"])
      }
      throw .source(name, .invalid(error.description))
    }
  }

  /// The options set by the source, with deprecated names replaced, and the warnings.
  package func settings() throws(ConfigurationError) -> SourceSettings {
    let (document, warnings) = try parse()
    return try settings(of: document.plainObject, in: document, warnings: warnings)
  }

  /// Like `settings`, but the source may also be the content of one `service` block. No option is called `name`, so such a
  /// source cannot be mistaken for anything else.
  func serviceSettings() throws(ConfigurationError) -> SourceSettings {
    let (document, warnings) = try parse()
    let members = document.plainObject
    let isOneService = members.contains { $0.key.lowercased() == "name" }
    return try settings(
      of: isOneService ? DynamicObject([("service", .object(members))]) : members, in: document, warnings: warnings)
  }

  private func settings(of members: DynamicObject, in document: HCLObject, warnings: [String])
    throws(ConfigurationError) -> SourceSettings
  {
    let warnings = warnings + CheckAddresses.warnings(in: .object(members)).map { "\(name): \($0)" }
    do throws(ConfigurationError) {
      return SourceSettings(try SettingDecoder.decode(members), warnings: warnings)
    } catch .wrongTypes(let messages) {
      throw .source(name, .wrongTypes(messages.map(document.addingLine)))
    } catch {
      throw .source(name, error)
    }
  }
}

/// The settings of one source, under current option names.
package struct SourceSettings: Sendable, Equatable {
  package var values: SettingValues
  /// Settings implied by other options, which apply where no source sets them.
  package var implied = SettingValues()
  package var warnings: [String] = []

  /// - Parameters:
  ///   - written: values under the names used in the source.
  ///   - warnings: warnings from parsing.
  init(_ written: SettingValues, warnings: [String] = []) {
    values = written
    self.warnings = warnings
    Deprecation.apply(to: &self)
    // Development mode enables the built-in UI, but a configured directory replaces it.
    if values.nonEmptyString("ui_config.dir") != nil { implied["ui_config.enabled"] = false }
    self.warnings += EnterpriseSettings.warnings(values)
  }
}
