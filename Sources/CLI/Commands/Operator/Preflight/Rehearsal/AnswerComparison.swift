import Model

/// Finds the fields in which Proconsul's answer differs from Consul's. It returns their names, and never a value.
///
/// Only what Consul returns counts: a field that only Proconsul has comes from a later release, and harms no client.
enum AnswerComparison {
  /// How the answers of a route are compared.
  enum Shape: Equatable {
    /// As a whole.
    case document
    /// Record by record. Each record has its own `ModifyIndex`, and is identified by the fields of `identity`.
    case records(identity: [String], ignored: Set<String> = [])
    /// A discovery chain.
    case chain
    /// Only by the number of results, which depends on the token.
    case visibility
  }

  struct Result: Equatable {
    var equal = 0
    /// How many records were written or deleted after the snapshot.
    var changed = 0
    /// The fields that differ, by the identity of their record; that of a whole answer is "".
    var differences: [String: Set<String>] = [:]
  }

  /// Stands for the field in an answer or a record that is missing, or differs as a whole.
  static let whole = "the whole result"
  /// Maps that users fill. Their keys may be confidential, and an additional one is a difference.
  private static let opaque: Set = ["Meta", "NodeMeta", "ServiceMeta", "Config", "Arguments"]
  /// The result of a prepared query also describes the server that answered.
  private static let responseMetadata = ["Index", "LastContact", "KnownLeader", "ConsistencyLevel", "Backend"]
  /// Lists of instances and checks, whose order is random or depends on the release.
  private static let unordered: Set = ["Nodes", "Checks"]

  /// - Parameter index: the Raft index of the snapshot that `ours` comes from.
  static func compare(_ consul: Dynamic, _ ours: Dynamic, as shape: Shape, index: UInt64) -> Result {
    let fields: Set<String>
    switch shape {
    case .records(let identity, let ignored):
      return compare(records: consul, ours, identity: identity, ignored: ignored, index: index)
    case .document: fields = differences(sorted(consul), sorted(ours), at: []).subtracting(responseMetadata)
    case .chain: fields = differences(withoutDefaultScope(consul), withoutDefaultScope(ours), at: [])
    case .visibility: fields = consul.elements.count == ours.elements.count ? [] : [whole]
    }
    return fields.isEmpty ? Result(equal: 1) : Result(differences: ["": fields])
  }

  private static func compare(
    records consul: Dynamic, _ ours: Dynamic, identity: [String], ignored: Set<String>, index: UInt64
  ) -> Result {
    func name(_ record: Dynamic) -> String {
      identity.map { record[$0]?.string ?? "" }.filter { !$0.isEmpty }.joined(separator: " ")
    }
    var unmatched = Dictionary(ours.elements.map { (name($0), $0) }) { first, _ in first }
    var result = Result()
    for record in consul.elements {
      let own = unmatched.removeValue(forKey: name(record))
      let fields = own.map { differences(record, $0, at: []).subtracting(ignored) } ?? [whole]
      if record["ModifyIndex"]?.uint ?? 0 > index {
        result.changed += 1
      } else if !fields.isEmpty {
        result.differences[name(record)] = fields
      } else {
        result.equal += 1
      }
    }
    // These came from Consul's own snapshot, so Consul has deleted them since.
    result.changed += unmatched.count
    return result
  }

  private static func differences(_ consul: Dynamic, _ ours: Dynamic, at path: [String]) -> Set<String> {
    if consul == ours { return [] }
    let field = path.isEmpty ? whole : path.joined(separator: ".")
    if opaque.contains(path.last ?? "") { return consul.isBlank && ours.isBlank ? [] : [field] }
    switch (consul, ours) {
    case (.object(let members), .object):
      return members.reduce(into: []) { fields, member in
        let own = ours[member.key]
        if own == nil, isImplied(member.key, member.value) { return }
        let inner = path + [isFieldName(member.key) ? member.key : "*"]
        fields.formUnion(differences(member.value, own ?? .null, at: inner))
      }
    case (.array(let theirs), .array(let own)) where theirs.count == own.count:
      return zip(theirs, own).reduce(into: []) { $0.formUnion(differences($1.0, $1.1, at: path)) }
    // Later releases fill some maps that earlier ones leave out, such as the tagged addresses with virtual IPs.
    case (.null, .object) where !path.isEmpty: return []
    default: return consul.isBlank && ours.isBlank ? [] : [field]
    }
  }

  /// Some releases spell out the default namespace and partition.
  private static func isImplied(_ field: String, _ value: Dynamic) -> Bool {
    value == "default" && (field.hasSuffix("Namespace") || field.hasSuffix("Partition"))
  }

  /// Anything else is the key of a map.
  private static func isFieldName(_ key: String) -> Bool {
    key.first?.isUppercase == true && key.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
  }

  private static func sorted(_ value: Dynamic, isUnordered: Bool = true) -> Dynamic {
    switch value {
    case .object(let members):
      return .object(DynamicObject(members.map { ($0, sorted($1, isUnordered: unordered.contains($0))) }))
    case .array(let elements) where isUnordered:
      let keyed = elements.map { element in
        let node = element["Node"]?["Node"] ?? element["Node"]
        let names = [node, element["Service"]?["ID"], element["ServiceID"], element["CheckID"]]
        return (key: names.map { $0?.string ?? "" }, element: sorted(element))
      }
      return .array(keyed.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.element))
    default: return value
    }
  }

  /// The IDs of a chain's nodes and targets have gained a namespace and a partition over the releases.
  private static func withoutDefaultScope(_ chain: Dynamic) -> Dynamic {
    (try? Dynamic(json: Array(chain.json.replacing(".default", with: "").utf8))) ?? chain
  }
}

extension Dynamic {
  /// The elements of a list, and none for anything else.
  var elements: [Dynamic] { array ?? [] }

  /// Whether a client reads the same when the value is missing.
  var isBlank: Bool {
    object?.allSatisfy(\.value.isBlank) ?? [.null, false, 0, "", "0s", [], "0001-01-01T00:00:00Z"].contains(self)
  }
}
