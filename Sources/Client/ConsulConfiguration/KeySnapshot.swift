import Configuration
import ConsulClient
import Model

/// The keys below a prefix at one index, so values that one transaction wrote change together.
struct KeySnapshot: ConfigSnapshot, Equatable {
  /// It does not show the value, which may be a secret.
  struct Mismatch: Error, CustomStringConvertible {
    let description: String
  }

  private let folder: String
  private let values: [String: [UInt8]]
  private let secrets: Set<String>

  init(folder: String, _ pairs: [KVPair], isSecret: (String) -> Bool) {
    self.folder = folder
    values = Dictionary(pairs.map { ($0.key, $0.value) }) { $1 }
    secrets = Set(values.keys.filter(isSecret))
  }

  var providerName: String { "ConsulProvider[\(folder)]" }

  private func name(of key: AbsoluteConfigKey) -> String { folder + key.components.joined(separator: "/") }

  subscript(key: AbsoluteConfigKey) -> [UInt8]? { values[name(of: key)] }

  func value(forKey key: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
    let name = name(of: key)
    guard let bytes = values[name] else { return LookupResult(encodedKey: name, value: nil) }
    guard let content = Self.content(bytes, as: type) else {
      throw Mismatch(description: "the value of \(name) is not of type \(type)")
    }
    return LookupResult(encodedKey: name, value: ConfigValue(content, isSecret: secrets.contains(name)))
  }

  /// Strings and bytes are taken as they are. Lists are JSON arrays, or separated by commas.
  static func content(_ bytes: [UInt8], as type: ConfigType) -> ConfigContent? {
    guard let whole = String(validating: bytes, as: UTF8.self) else { return type == .bytes ? .bytes(bytes) : nil }
    let text = whole.trimmed
    func list<Element>(_ parse: (String) -> Element?) -> [Element]? {
      let texts =
        (try? Dynamic(json: bytes))?.array?.map { $0.string ?? $0.json }
        ?? text.split(separator: ",", omittingEmptySubsequences: text.isEmpty).map { String($0).trimmed }
      let elements = texts.compactMap(parse)
      return elements.count == texts.count ? elements : nil
    }
    func flag(_ text: String) -> Bool? {
      ["true": true, "yes": true, "1": true, "false": false, "no": false, "0": false][text.lowercased()]
    }
    return switch type {
    case .string: .string(whole)
    case .bytes: .bytes(bytes)
    case .int: Int(text).map(ConfigContent.int)
    case .double: Double(text).map(ConfigContent.double)
    case .bool: flag(text).map(ConfigContent.bool)
    case .stringArray: list { $0 }.map(ConfigContent.stringArray)
    case .intArray: list { Int($0) }.map(ConfigContent.intArray)
    case .doubleArray: list { Double($0) }.map(ConfigContent.doubleArray)
    case .boolArray: list(flag).map(ConfigContent.boolArray)
    case .byteChunkArray: list { try? Base64.decode($0).get() }.map(ConfigContent.byteChunkArray)
    }
  }
}
