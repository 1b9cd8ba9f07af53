/// The result of a query on one version of the state.
package struct QueryResult<Value: Sendable>: Sendable {
  /// The index at which the result last changed (wire/raft.md part D); 0 if it never did.
  package var index: UInt64
  package var value: Value
  /// The parts of the state that the result depends on. Blocking queries watch these.
  package var watch: [WatchPoint]

  package init(index: UInt64, value: Value, watch: [WatchPoint]) {
    self.index = index
    self.value = value
    self.watch = watch
  }

  /// A result that never blocks: blocking queries return it immediately, whatever their index.
  package static func immediate(_ value: Value) -> QueryResult { QueryResult(index: .max, value: value, watch: []) }

  package func map<Other: Sendable>(_ transform: (Value) -> Other) -> QueryResult<Other> {
    QueryResult<Other>(index: index, value: transform(value), watch: watch)
  }
}
