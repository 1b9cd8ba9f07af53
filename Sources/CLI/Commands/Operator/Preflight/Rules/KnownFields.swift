import Model

/// A record from Consul's API, divided by a schema into what Proconsul knows and what it does not. As in the Raft log
/// (wire/messagepack.md, "Unknown fields"), an unknown field counts only if it has a value.
struct KnownFields {
  /// The record without unknown fields, and without the default namespace and partition.
  private(set) var value = Dynamic.null
  /// The paths of the unknown fields that have a value.
  private(set) var unknown: [String] = []

  init(_ record: Dynamic, _ type: any Record.Type) {
    value = keep(record, type.shape, path: "")
  }

  private mutating func keep(_ value: Dynamic, _ shape: Shape, path: String) -> Dynamic {
    switch (shape, value) {
    case (.record(let fields), .object(let members)): return .object(keep(members, fields, path: path))
    case (.records(let fields), .array(let elements)):
      return .array(elements.map { keep($0, .record(fields), path: path) })
    case (.recordMap(let fields), .object(let members)):
      return .object(DynamicObject(members.map { ($0.key, keep($0.value, .record(fields), path: path)) }))
    default: return value
    }
  }

  private mutating func keep(_ members: DynamicObject, _ fields: [Field], path: String) -> DynamicObject {
    var kept = DynamicObject()
    for (name, value) in members {
      // Consul Enterprise's records in other namespaces are not taken over.
      let isScope = ["Namespace", "Partition"].contains(name)
      if isScope, value == "default" { continue }
      let folded = name.lowercased()
      if let field = fields.first(where: { ([$0.name] + $0.aliases).contains { $0.lowercased() == folded } }),
        !(isScope && field.options.contains(.optInShown))
      {
        kept.append(name, keep(value, field.shape, path: "\(path)\(name)."))
      } else if !value.isBlank, !unknown.contains(path + name) {
        unknown.append(path + name)
      }
    }
    return kept
  }

  /// One finding for each unknown field.
  func findings(_ area: PreflightArea, item: String) -> [Finding] {
    unknown.map {
      Finding(
        .critical, area, "Proconsul does not know the field \($0), and its servers stop at a record that has it.",
        remedy: "Write the record without it. Then save and restore a snapshot, to clear the Raft log.", item: item)
    }
  }
}

extension Finding {
  /// A record that one of Proconsul's decoders or validators rejects.
  static func rejected(_ area: PreflightArea, _ reason: some Any, item: String) -> Finding {
    Finding(.critical, area, "Proconsul rejects this: \(reason)", remedy: "Correct or delete it.", item: item)
  }
}
