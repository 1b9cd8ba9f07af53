package import Model
package import ProconsulKernel

/// A subject's options. The agent accepts, documents and validates them like its own, and a reload applies all of them.
package protocol SubjectSettings: Sendable {
  /// The title of the options' section in the reference page.
  static var title: String { get }
  static var options: [SubjectOption] { get }
  /// Reports invalid values to the reader. The agent then refuses the configuration.
  init(_ reader: inout some OptionReader)
}

extension SubjectSettings {
  package func add(to components: inout Components) { components[Self.self] = self }
}

package struct SubjectOption: Sendable {
  package enum Kind: Sendable {
    case bool, int, string, duration
    /// A list of blocks with these members, whose paths are relative to the block.
    case blocks([SubjectOption])
  }

  /// The option's path in a configuration file, with blocks separated by dots.
  package let path: String
  package let kind: Kind
  package let defaultValue: Dynamic?
  /// The description for operators, in one or two sentences.
  package let meaning: String

  package init(_ path: String, _ kind: Kind, default defaultValue: Dynamic? = nil, _ meaning: String) {
    self.path = path
    self.kind = kind
    self.defaultValue = defaultValue
    self.meaning = meaning
  }
}

/// The option values, merged from all sources and the defaults. Each value has the type of its option.
package protocol OptionReader {
  func bool(_ path: String) -> Bool
  func int(_ path: String) -> Int
  func string(_ path: String) -> String
  func blocks(_ path: String) -> [Dynamic]
  /// Reports a problem with the option at `path` if the text is not a duration.
  mutating func duration(_ text: String, named path: String) -> GoDuration
  mutating func problem(_ message: String)
}
