package import Model

/// Option values by path: from one source, from the defaults, or from all sources merged.
///
/// Each value matches its option's type: `.bool`, `.int`, `.double`, `.string` (also durations, as written), `.array` or
/// `.object`.
package struct SettingValues: Sendable, Equatable {
  private var values: [String: Dynamic] = [:]

  package init() {}

  /// The value at this path; nil if not set.
  package subscript(path: String) -> Dynamic? {
    get { values[path] }
    set { values[path] = newValue }
  }

  /// The sorted paths of all values.
  package var paths: [String] { values.keys.sorted() }

  /// Merges later sources in order: scalars are replaced, lists appended, maps merged by key. A directory may contain thousands
  /// of files with one service each, so nothing is copied once per source.
  package mutating func merge(_ later: [SettingValues]) {
    var layers: [String: [Dynamic]] = [:]
    for source in later {
      for (path, value) in source.values { layers[path, default: values[path].map { [$0] } ?? []].append(value) }
    }
    for (path, layers) in layers { values[path] = Self.merged(layers, SettingTable.setting(at: path)?.type) }
  }

  package mutating func merge(_ later: SettingValues) { merge([later]) }

  private static func merged(_ layers: [Dynamic], _ type: SettingType?) -> Dynamic? {
    guard layers.count > 1, let type else { return layers.last }
    if type.isList { return .array(layers.flatMap { $0.array ?? [] }) }
    guard type.isMap else { return layers.last }
    var places: [String: Int] = [:]
    var members: [(key: String, value: Dynamic)] = []
    for (key, value) in layers.flatMap({ $0.object?.members ?? [] }) {
      if let place = places[key] {
        members[place].value = value
      } else {
        places[key] = members.count
        members.append((key, value))
      }
    }
    return .object(DynamicObject(members))
  }

  // MARK: Reading

  package func bool(_ path: String) -> Bool { values[path]?.bool ?? false }
  package func optionalBool(_ path: String) -> Bool? { values[path]?.bool }
  package func int(_ path: String) -> Int { optionalInt(path) ?? 0 }
  package func optionalInt(_ path: String) -> Int? { values[path]?.int.flatMap { Int(exactly: $0) } }
  package func string(_ path: String) -> String { values[path]?.string ?? "" }
  package func strings(_ path: String) -> [String] { values[path]?.array?.compactMap(\.string) ?? [] }
  package func object(_ path: String) -> DynamicObject { values[path]?.object ?? DynamicObject() }
  package func list(_ path: String) -> [Dynamic] { values[path]?.array ?? [] }

  /// The string at this path; nil if it is missing or empty.
  package func nonEmptyString(_ path: String) -> String? {
    let text = string(path)
    return text.isEmpty ? nil : text
  }

  package func double(_ path: String) -> Double {
    switch values[path] {
    case .double(let value): value
    case .int(let value): Double(value)
    default: 0
    }
  }

  package func stringMap(_ path: String) -> [String: String] {
    var result: [String: String] = [:]
    for (key, value) in object(path) { result[key] = value.string ?? "" }
    return result
  }
}
