/// For records that have the fields of another one, but in their own way.
extension SchemaBuilder {
  /// Changes all fields that were added so far.
  package mutating func adapt(_ change: (inout Field) -> Void) {
    for place in fields.indices { change(&fields[place]) }
  }

  /// Puts the fields into the order of `names`. Those that it does not name stay in theirs, behind the others.
  package mutating func order(_ names: [String]) {
    fields = names.compactMap { name in fields.first { $0.name == name } } + fields.filter { !names.contains($0.name) }
  }
}
