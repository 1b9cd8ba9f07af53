package import Model
package import ProconsulKernel

/// One config entry, or none.
package struct ConfigEntryResponse: WrappedReply, SingleValueReply {
  package var value: ConfigEntry?
  package var meta = RPCQueryMeta()

  package init() {}
  package init(_ value: ConfigEntry?) { self.value = value }

  package func encodeContent(_ writer: inout MessagePackWriter) {
    writer.string(value?.kind.rawValue ?? "")
    value?.encodeFields(&writer)
    meta.encode(&writer)
  }

  package init(content reader: inout MessagePackReader) throws(MessagePackError) {
    value = try ConfigEntry.read(&reader)
    meta = try RPCQueryMeta(from: &reader)
  }

  package static let schema = Schema<ConfigEntryResponse>("structs.ConfigEntryResponse") { $0.embed(\.meta) }
}

/// Config entries of one kind.
package struct IndexedConfigEntries: WrappedReply, GuardedReply {
  private var kind = ""
  package private(set) var entries: [ConfigEntry] = []
  package var meta = RPCQueryMeta()

  package init() {}

  init(_ kind: ConfigEntryKind, _ entries: [ConfigEntry]) {
    self.kind = kind.rawValue
    self.entries = entries
  }

  package mutating func limit(to reader: Reader) -> Bool { entries.limit(to: reader) }

  /// Encoded as the number of entries, the kind, and a map in which the entries appear among the query metadata, sorted by
  /// field name.
  package func encodeContent(_ writer: inout MessagePackWriter) {
    writer.integer(entries.count)
    writer.string(kind)
    writer.mapHeader(9)
    writer.string("Backend")
    writer.integer(meta.backend)
    writer.string("ConsistencyLevel")
    writer.string(meta.consistencyLevel)
    writer.string("Entries")
    writer.arrayHeader(entries.count)
    for entry in entries { entry.encodeFields(&writer) }
    writer.string("Index")
    writer.integer(meta.index)
    writer.string("Kind")
    writer.string(kind)
    writer.string("KnownLeader")
    writer.bool(meta.knownLeader)
    writer.string("LastContact")
    meta.lastContact.encode(&writer)
    writer.string("NotModified")
    writer.bool(meta.notModified)
    writer.string("ResultsFilteredByACLs")
    writer.bool(meta.isFiltered)
  }

  package init(content reader: inout MessagePackReader) throws(MessagePackError) {
    let _: Int = try reader.integer()
    kind = try reader.string()
    var fields = reader
    meta = try RPCQueryMeta(from: &reader)
    guard let count = try fields.mapHeader() else { return }
    for _ in 0..<count {
      if try fields.string() == "Entries" { try readEntries(&fields) } else { try fields.skip() }
    }
  }

  private mutating func readEntries(_ reader: inout MessagePackReader) throws(MessagePackError) {
    guard let count = try reader.arrayHeader(), count > 0 else { return }
    guard let kind = ConfigEntryKind(rawValue: kind) else { throw .mismatch(expected: "kind", found: 0, offset: 0) }
    for _ in 0..<count { entries.append(try ConfigEntry.read(kind, &reader)) }
  }

  package static let schema = Schema<IndexedConfigEntries>("structs.IndexedConfigEntries") { $0.embed(\.meta) }
}

/// Config entries of several kinds.
package struct IndexedGenericConfigEntries: WrappedReply, SingleValueReply {
  package var value: [ConfigEntry] = []
  package var meta = RPCQueryMeta()

  package init() {}
  package init(_ value: [ConfigEntry]) { self.value = value }

  package func encodeContent(_ writer: inout MessagePackWriter) {
    writer.integer(value.count)
    for entry in value {
      writer.string(entry.kind.rawValue)
      entry.encodeFields(&writer)
    }
    meta.encode(&writer)
  }

  package init(content reader: inout MessagePackReader) throws(MessagePackError) {
    let count: UInt32 = try reader.integer()
    for _ in 0..<count {
      if let entry = try ConfigEntry.read(&reader) { value.append(entry) }
    }
    meta = try RPCQueryMeta(from: &reader)
  }

  package static let schema = Schema<IndexedGenericConfigEntries>("structs.IndexedGenericConfigEntries") {
    $0.embed(\.meta)
  }
}
