extension StateSnapshot {
  /// A result that changes with the given rows of the index table.
  package func result<Value>(_ value: Value, following names: String...) -> QueryResult<Value> {
    QueryResult(index: names.map { tables.index(of: $0) }.max() ?? 0, value: value, watch: names.map { .index($0) })
  }
}

extension QueryResult {
  /// Makes this result depend on another one, and returns the other's value.
  @discardableResult
  package mutating func follow<Other>(_ other: QueryResult<Other>) -> Other {
    index = max(index, other.index)
    watch += other.watch
    return other.value
  }
}
