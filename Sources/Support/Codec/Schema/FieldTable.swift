/// The fields of a record with the tables that find them by the names in JSON and HCL. It is not generic, so its code is compiled
/// once instead of once per record.
struct FieldTable: Sendable {
  /// The schema's name.
  let name: String
  let fields: [Field]
  /// Lower-case names and aliases to indexes into `fields`.
  private let byFoldedName: [String: Int]
  /// The same with underscores removed, for configuration files (`service_id` is `ServiceID`).
  private let byPlainName: [String: Int]

  init(_ fields: [Field], name: String) {
    self.name = name
    self.fields = fields
    var folded: [String: Int] = [:]
    var plain: [String: Int] = [:]
    for (index, field) in fields.enumerated() where !field.options.contains(.onlyOnWire) {
      for name in [field.name] + field.aliases {
        folded[name.lowercased()] = index
        plain[name.lowercased().filter { $0 != "_" }] = index
      }
    }
    byFoldedName = folded
    byPlainName = plain
  }

  /// The index of the field that `key` names in input, or nil.
  func index(of key: String, style: DecodingContext.KeyStyle) -> Int? {
    let folded = key.folded
    if let found = byFoldedName[folded] { return found }
    guard style != .api else { return nil }
    return byPlainName[folded.filter { $0 != "_" }]
  }
}
