import ProconsulSystem
import Model
import ProconsulStore

extension StateSnapshot {
  /// Writes this version as a snapshot stream (wire/snapshot.md).
  ///
  /// - Parameter sink: receives the stream in pieces of about 64 KiB, in order. Its errors end the writing.
  package func write(_ format: SnapshotFormat, to sink: (UnsafeRawBufferPointer) throws -> Void) throws {
    try withoutActuallyEscaping(sink) { sink in
      var writer = SnapshotWriter(sink: sink)
      try writer.write(tables, format)
    }
  }

  /// Writes only the records of one section, one namespace after another.
  package func write(_ section: SnapshotSection, to sink: (UnsafeRawBufferPointer) throws -> Void) throws {
    try withoutActuallyEscaping(sink) { sink in
      var writer = SnapshotWriter(sink: sink)
      for scope in section.isNamespaced ? tables.allScopes : [.default] {
        try writer.write(tables.in(scope), [section])
      }
    }
  }
}

/// Encodes tables as records.
package struct SnapshotWriter {
  private static let pieceCount = 64 << 10

  private let sink: (UnsafeRawBufferPointer) throws -> Void
  private var writer = MessagePackWriter()
  /// The type of the section being written.
  private var type: UInt8 = 0
  private var hasOptInField = false

  fileprivate init(sink: @escaping (UnsafeRawBufferPointer) throws -> Void) { self.sink = sink }

  /// Adds a record to the current section.
  package mutating func add(encoding encode: (inout MessagePackWriter) -> Void) throws {
    writer.raw([type])
    encode(&writer)
    if writer.bytes.count >= Self.pieceCount { try flush() }
  }

  package mutating func add(_ value: some FieldValue) throws { try add { value.encode(&$0) } }

  package mutating func add<Value>(rows: some Sequence<Row<Value>>) throws {
    for row in rows { try add { row.encode(&$0) } }
  }

  /// Makes Consul refuse the snapshot, because it would ignore a restriction in one of its records.
  package mutating func keepFromOtherPrograms() { hasOptInField = true }

  fileprivate mutating func write(_ tables: Tables, _ format: SnapshotFormat) throws {
    let names = format.sections.flatMap(\.indexes)
    let lastIndex = tables.allScopes.lazy.map(tables.in).flatMap { names.map($0.index(of:)) }.max()
    SnapshotHeader(lastIndex: lastIndex ?? 0).encode(&writer)
    writer.raw(tables.format.snapshotStamp)
    for section in format.sections {
      type = section.type
      try section.write(tables, &self)
      try addUnread(tables)
    }
    try addNamespaces(tables, format.sections.filter(\.isNamespaced))
    for unknown in tables.unread.keys.sorted() where format[unknown] == nil && unknown != SnapshotRecord.chunking {
      type = unknown
      try addUnread(tables)
    }
    try addChunking(tables)
    try flush()
  }

  fileprivate mutating func write(_ tables: Tables, _ sections: [SnapshotSection]) throws {
    for section in sections {
      type = section.type
      try section.write(tables, &self)
    }
    try flush()
  }

  private mutating func addNamespaces(_ tables: Tables, _ sections: [SnapshotSection]) throws {
    checkInvariant(sections.allSatisfy { $0.isNamespaced }, "the decoder accepts only namespaced records in a wrapper")
    type = SnapshotRecord.namespaceContents
    if hasOptInField || writer.hasOptInField { try add(NamespaceContents()) }
    for scope in tables.allScopes.dropFirst() {
      try flush()
      // The writer flushes only between records, so each wrapper holds whole records.
      var inner = SnapshotWriter { [sink] records in
        var contents = NamespaceContents()
        contents.scope = scope
        contents.records = Bytes(Array(records))
        try ([SnapshotRecord.namespaceContents] + contents.messagePack).withUnsafeBytes(sink)
      }
      try inner.write(tables.in(scope), sections)
    }
  }

  private mutating func addUnread(_ tables: Tables) throws {
    for bytes in tables.unread[type] ?? [] { try add { $0.raw(bytes) } }
  }

  /// Consul expects this record last, even if no chunked command is incomplete.
  private mutating func addChunking(_ tables: Tables) throws {
    type = SnapshotRecord.chunking
    if tables.unread[type] != nil { return try addUnread(tables) }
    try add { $0.raw(PartialCommandRecord.write([:])) }
  }

  private mutating func flush() throws {
    let bytes = writer.bytes
    if bytes.isEmpty { return }
    if writer.hasOptInField { hasOptInField = true }
    writer = MessagePackWriter()
    writer.reserve(Self.pieceCount + Self.pieceCount / 4)
    try bytes.withUnsafeBytes { try sink($0) }
  }
}
