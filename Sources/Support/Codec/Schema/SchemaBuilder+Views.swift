/// For records that present the fields of another one differently.
extension SchemaBuilder {
  /// Changes all fields that were added so far.
  package mutating func adapt(_ change: (inout Field) -> Void) {
    for place in fields.indices { change(&fields[place]) }
  }

  /// Sorts the fields by `names`. All others follow in their current order.
  package mutating func order(_ names: [String]) {
    fields = names.compactMap { name in fields.first { $0.name == name } } + fields.filter { !names.contains($0.name) }
  }
}
