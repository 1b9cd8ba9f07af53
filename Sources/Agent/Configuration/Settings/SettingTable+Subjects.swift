import Model
package import ProconsulKernel
import ProconsulSubjectAPI
import ProconsulSubjects

extension SettingTable {
  /// The options that subjects declare, with one section per subject.
  static let subjects: [(title: String, settings: [Setting])] = Subjects.settings.map { block in
    (block.title, block.options.map { Setting($0, traits: .ours, reload: .subjects) })
  }
}

extension Setting {
  fileprivate init(_ option: SubjectOption, traits: Traits = [], reload: ReloadPart? = nil) {
    let type: SettingType =
      switch option.kind {
      case .bool: .bool
      case .int: .int
      case .string: .string
      case .duration: .duration
      case .blocks(let members): .blocks(members.map { Setting($0) })
      }
    self.init(option.path, type, default: option.defaultValue, traits: traits, reload: reload, option.meaning)
  }
}

extension SettingReader: OptionReader {
  func blocks(_ path: String) -> [Dynamic] { values.list(path) }

  /// Builds the `SubjectSettings` of all subjects, keyed by type.
  @discardableResult
  mutating func subjectSettings() -> Components {
    var components = Components()
    for block in Subjects.settings { block.init(&self).add(to: &components) }
    return components
  }
}

extension RuntimeConfiguration {
  /// The settings of the subjects, which were already validated when this configuration was built.
  package var subjectSettings: Components {
    var reader = SettingReader(settings, interfaces: [])
    return reader.subjectSettings()
  }
}
