import Model

/// All options of the agent.
package enum SettingTable {
  /// In the order of the reference page.
  package static let all: [Setting] =
    general + addresses + ports + cluster + node + logging + checks + limits + performance + dns + http + userInterface
    + accessControl + encryption + tls + automaticTLS + enrollment + localSnapshots + mesh + raft
    + subjects.flatMap(\.settings) + gossip + telemetry
    + tracingAndAudit
    + definitions
    + enterprise
    + development + deprecated

  /// The deprecated names, with the type of their replacement.
  private static let deprecated: [Setting] = Deprecation.all.map(\.setting)

  /// The option with exactly this path.
  package static func setting(at path: String) -> Setting? { byPath[path] }

  private static let byPath: [String: Setting] = Dictionary(all.map { ($0.path, $0) }) { first, _ in first }

  /// The options as a tree of blocks.
  static let root = SettingNode(all)

  /// The default values.
  static let defaults: SettingValues = {
    var values = SettingValues()
    for setting in all {
      if let value = setting.defaultValue { values[setting.path] = value }
    }
    return values
  }()
}

/// One block level: the members allowed in it.
final class SettingNode: Sendable {
  /// The meaning of a key.
  enum Member: Sendable {
    case setting(Setting)
    case block(SettingNode)
  }

  private let members: [String: Member]
  /// Lower-case names, because keys are case-insensitive.
  private let byFoldedName: [String: String]

  init(_ settings: [Setting]) {
    var leaves: [String: Member] = [:]
    var blocks: [String: [Setting]] = [:]
    for setting in settings {
      if let dot = setting.path.firstIndex(of: ".") {
        let rest = String(setting.path[setting.path.index(after: dot)...])
        blocks[String(setting.path[..<dot]), default: []].append(setting.moved(to: rest))
      } else {
        leaves[setting.path] = .setting(setting)
      }
    }
    for (name, inner) in blocks { leaves[name] = .block(SettingNode(inner)) }
    members = leaves
    byFoldedName = Dictionary(leaves.keys.map { ($0.lowercased(), $0) }) { first, _ in first }
  }

  /// The member for `key`, with its canonical name.
  func member(_ key: String) -> (name: String, member: Member)? {
    if let member = members[key] { return (key, member) }
    guard let name = byFoldedName[key.lowercased()], let member = members[name] else { return nil }
    return (name, member)
  }

  /// The ending of a message about an unknown path: the nearest name in the same block, if one is close.
  func suggestion(for path: String) -> String {
    let parts = path.split(separator: ".", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return path.suggestion(among: members.keys) }
    guard case .block(let inner)? = member(parts[0])?.member else { return "" }
    return inner.suggestion(for: parts[1])
  }
}

extension Setting {
  /// The same option with another path.
  func moved(to path: String) -> Setting {
    Setting(
      path, type, default: defaultValue, traits: traits, reload: reload, inert: inert, debug: debugName, meaning)
  }
}
