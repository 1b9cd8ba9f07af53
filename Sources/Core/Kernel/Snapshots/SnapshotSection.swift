import Model
import ProconsulStore

/// The records of one type in a snapshot: how a subject writes them and reads them back.
package struct SnapshotSection: Sendable {
  package typealias Write = @Sendable (Tables, inout SnapshotWriter) throws -> Void
  /// Reads one record. It must read the whole record before it changes the state: a record that has not fully arrived is tried
  /// again.
  ///
  /// - Returns: false to keep the record's bytes for the next snapshot instead.
  /// - Throws: `MessagePackError` or `SnapshotError`.
  package typealias Read = @Sendable (inout MessagePackReader, inout StateTransaction) throws -> Bool

  package struct RecordFeatures: Sendable {
    let ofRecord: @Sendable (inout MessagePackReader) throws -> [LogFeature]
    let inState: @Sendable (Tables) -> Set<LogFeature>
  }

  package let type: UInt8
  /// What a server must support to restore such records; nil if all do.
  package let feature: LogFeature?
  /// The rows of the index table that count towards the snapshot's `LastIndex`.
  package let indexes: [String]
  package private(set) var write: Write
  /// Writes only the records that all servers must agree on; nil if they must agree on all records.
  private var writeCompared: Write?
  package let read: Read
  /// Whether a leader recreates such records, so that a snapshot for an older server may leave them out.
  package var isRenewable = false
  /// Whether Consul writes these records after the index table.
  package var followsIndexes = false
  /// Whether each namespace has its own records of this section.
  private(set) var isNamespaced = false
  /// The features that individual records need; nil if all records of this type need the same server release.
  package private(set) var recordFeatures: RecordFeatures?
  /// Runs after the last record of the snapshot.
  package var finish: (@Sendable (inout StateTransaction) throws(SnapshotError) -> Void)?

  package init(_ type: UInt8, feature: LogFeature?, indexes: [String], write: @escaping Write, read: @escaping Read) {
    self.type = type
    self.feature = feature
    self.indexes = indexes
    self.write = write
    self.read = read
  }

  /// A section of records of one Swift type.
  package init<Value: FieldValue>(
    _ type: UInt8, of value: Value.Type, feature: LogFeature?, indexes: [String] = [], write: @escaping Write,
    restore: @escaping @Sendable (Value, inout StateTransaction) throws -> Void
  ) {
    self.init(type, feature: feature, indexes: indexes, write: write) { reader, transaction in
      try restore(Value(from: &reader), &transaction)
      return true
    }
  }

  /// A copy of the section whose records may need features beyond `feature`, depending on their content.
  ///
  /// - Parameter inState: the features of all such records in the tables.
  package func withFeatures<Value: FieldValue>(
    ofRecord: @escaping @Sendable (Value) -> [LogFeature], inState: @escaping @Sendable (Tables) -> Set<LogFeature>
  ) -> Self {
    var section = self
    section.recordFeatures = RecordFeatures(ofRecord: { try ofRecord(Value(from: &$0)) }, inState: inState)
    return section
  }

  /// The same section, for a table of which only some records are compared between servers.
  package func comparing(_ write: @escaping Write) -> Self {
    var section = self
    section.writeCompared = write
    return section
  }

  /// The section as it is hashed for a comparison.
  package var compared: Self {
    var section = self
    section.write = writeCompared ?? write
    return section
  }

  /// The same section, for the tables of every namespace.
  package var namespaced: Self {
    var section = self
    section.isNamespaced = true
    return section
  }

  /// The same section, with `isRenewable` set.
  package var renewable: Self {
    var section = self
    section.isRenewable = true
    return section
  }
}

/// All sections of a snapshot, in the order in which they are written.
package struct SnapshotFormat: Sendable {
  package let sections: [SnapshotSection]
  private let positions: [UInt8: Int]

  package init(_ sections: [SnapshotSection]) {
    let ordered = sections.filter { !$0.followsIndexes } + [Self.indexTable] + sections.filter(\.followsIndexes)
    self.sections = ordered
    positions = Dictionary(uniqueKeysWithValues: ordered.enumerated().map { ($1.type, $0) })
  }

  package subscript(type: UInt8) -> SnapshotSection? { positions[type].map { sections[$0] } }

  /// What a server must support to restore this record, besides its type.
  package func features(inRecord value: UnsafeRawBufferPointer, ofType type: UInt8) throws -> [LogFeature] {
    var reader = MessagePackReader(value)
    return try self[type]?.recordFeatures?.ofRecord(&reader) ?? []
  }

  /// What a server must support to hold the records of a state, besides their types. It may read whole tables.
  package func recordFeatures(in state: StateSnapshot) -> [LogFeature] {
    Set(
      sections.flatMap { $0.recordFeatures?.inState(state.tables) ?? [] }
        + (state.tables.hasNamespaces ? [.namespaces] : [])
    ).sorted { $0.name < $1.name }
  }

  /// Restoring other records bumps indexes, so the index table follows them and has the last word.
  private static let indexTable = SnapshotSection(SnapshotRecord.index, of: SnapshotIndex.self, feature: nil) {
    tables, writer in
    for row in tables.index.rows.values { try writer.add(SnapshotIndex(key: row.name, value: row.value)) }
  } restore: { row, transaction in
    guard row.key == IndexName.dataFormat else { return transaction.setIndex(row.key, row.value) }
    if let refusal = DataFormat(row.value).refusal(of: "the snapshot") { throw SnapshotError.newerFormat(refusal) }
    transaction.bumpIndex(row.key, to: row.value)
  }.namespaced
}
