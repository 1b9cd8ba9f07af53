import Model
import Yams

/// Reads YAML as the values that JSON has. Scalars are strings, apart from null and booleans.
enum YAMLDocument {
  private static let depthLimit = 32
  /// With aliases expanded.
  private static let valueLimit = 100_000
  private static let tooComplex = DiscoveryError("the document is too deeply nested or has too many values")

  static func parse(_ text: String) throws(DiscoveryError) -> Dynamic {
    if let json = try? Dynamic(json: Array(text.utf8)) { return json }
    guard isShallow(text) else { throw tooComplex }
    let root: Yams.Node?
    do {
      root = try Yams.compose(yaml: text, .basic, Constructor([:], [:], [:]), .utf8)
    } catch YamlError.scanner(_, let problem, let mark, _), YamlError.parser(_, let problem, let mark, _),
      YamlError.composer(_, let problem, let mark, _)
    {
      // The library's own description quotes the line, which may hold a token.
      throw DiscoveryError("invalid YAML in line \(mark.line): \(problem)")
    } catch YamlError.duplicatedKeysInMapping {
      throw DiscoveryError("invalid YAML: a mapping repeats a key")
    } catch {
      throw DiscoveryError("invalid YAML: it must be text in UTF-8")
    }
    guard let root else { return .null }
    var budget = valueLimit
    return try value(of: root, depth: 0, &budget)
  }

  /// The library recurses without a limit. Each level takes a bracket, or a column at the beginning of a line.
  private static func isShallow(_ text: String) -> Bool {
    let indicators = Array(" \t-?:".utf8)
    return text.utf8.count { $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: "{") } <= 500
      && text.split(whereSeparator: \.isNewline).allSatisfy { $0.utf8.prefix(while: indicators.contains).count <= 200 }
  }

  private static func value(of node: Yams.Node, depth: Int, _ budget: inout Int) throws(DiscoveryError) -> Dynamic {
    budget -= 1
    guard depth <= depthLimit, budget >= 0 else { throw tooComplex }
    switch node {
    case .scalar(let scalar):
      guard scalar.style == .plain else { return .string(scalar.string) }
      switch scalar.string {
      case "", "~", "null", "Null", "NULL": return .null
      case "true", "True", "TRUE": return true
      case "false", "False", "FALSE": return false
      default: return .string(scalar.string)
      }
    case .sequence(let sequence):
      var elements: [Dynamic] = []
      for element in sequence { elements.append(try value(of: element, depth: depth + 1, &budget)) }
      return .array(elements)
    case .mapping(let mapping):
      // The last member of a name counts, so merged members (`<<`) come first, and the earliest source last.
      var merged: [(key: String, value: Dynamic)] = []
      var members: [(key: String, value: Dynamic)] = []
      for (key, element) in mapping {
        guard let name = key.scalar?.string else { throw DiscoveryError("a key is not a string") }
        let member = try value(of: element, depth: depth + 1, &budget)
        if name == "<<" {
          merged += (member.array ?? [member]).reversed().flatMap { $0.object?.members ?? [] }
        } else {
          members.append((name, member))
        }
      }
      return .object(DynamicObject(merged + members))
    case .alias: throw DiscoveryError("an alias is undefined")
    }
  }
}
