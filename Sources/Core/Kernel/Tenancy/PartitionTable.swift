import Model
import ProconsulStore

extension Tables {
  /// The records of all partitions. The default partition has a record only after it has been edited.
  package var partitionRecords: Table<Row<Partition>> {
    _read { yield self[shared: Schemas.partitions] }
    _modify { yield &self[shared: Schemas.partitions] }
  }

  package func partition(of scope: Scope) -> Partition? { partitionRecords[exact: scope.partition]?.value }

  /// The default namespace of each partition: the default partition first, then the others by name.
  package var partitions: [Scope] {
    [.default] + partitionRecords.rows.values.map(\.value.scope).filter { !$0.isDefault }
  }
}

extension Schemas {
  fileprivate static let partitions = TableKey<Row<Partition>>(primary: { .exact($0.value.name) })
}

extension IndexName {
  package static let partitions = "partitions"
  /// The index of the last change to what any partition exports to other partitions.
  package static let partitionExports = "partition-exports"
}

extension WatchPoint {
  /// The records of all partitions.
  package static let partitions = WatchPoint.index(IndexName.partitions).in(.default)
}

extension QueryResult {
  /// Makes the result depend on what partitions export to each other.
  package mutating func followExports(in state: StateSnapshot) {
    index = max(index, state.tables.sharedIndex(of: IndexName.partitionExports))
    watch.append(.index(IndexName.partitionExports).in(.default))
  }
}

extension LogFeature {
  package static let partitions = LogFeature(name: "an admin partition", consul: nil)
}
