import Model
import ProconsulStore

/// Decodes a state from a snapshot stream, which may arrive in pieces of any size.
package struct SnapshotDecoder: ~Copyable {
  private let format: SnapshotFormat
  private var transaction = StateTransaction(StateSnapshot(), recordsChanges: false)
  private var header: SnapshotHeader?
  /// Received bytes that are not decoded yet.
  private var buffer: [UInt8] = []
  /// The position of `buffer` in the stream.
  private var offset = 0
  /// Decoding is retried when the buffer has this size, so that a long record is not decoded again with every piece.
  private var wantedCount = 1
  private var unknownField: UnknownField?
  /// The first field outside `NamespaceContents` that refers to a namespace.
  private var optInField: UnknownField?
  /// Whether the snapshot contains a `NamespaceContents`. If not, it uses namespaces only if it comes from Consul
  /// Enterprise, which does not wrap its records.
  private var hasNamespaceContents = false

  package init(_ format: SnapshotFormat) { self.format = format }

  /// Consumes the next piece of the stream.
  package mutating func consume(_ bytes: UnsafeRawBufferPointer) throws(SnapshotError) {
    buffer.append(contentsOf: bytes)
    if buffer.count >= wantedCount { try decode(isEnd: false) }
  }

  /// Ends the stream.
  package consuming func finish() throws(SnapshotError) -> RestoredState {
    try decode(isEnd: true)
    guard let header else { throw .truncated(offset: offset) }
    for scope in transaction.tables.allScopes {
      for section in format.sections where scope.isDefault || section.isNamespaced {
        if let finish = section.finish { try transaction.within(scope, finish) }
      }
    }
    if !hasNamespaceContents { unknownField = unknownField ?? optInField }
    let tables = transaction.tables
    let lastIndex = max(header.lastIndex, tables.index(of: IndexName.restore))
    return RestoredState(tables: tables, lastIndex: lastIndex, unknownField: unknownField)
  }

  /// Number of bytes that `lastIndex(in:)` needs at most.
  package static let headerBytesMax = 64

  /// Reads the highest index of any table from the start of a stream; nil if it is invalid.
  package static func lastIndex(in beginning: [UInt8]) -> UInt64? {
    beginning.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try? SnapshotHeader(from: &reader).lastIndex
    }
  }

  private mutating func decode(isEnd: Bool) throws(SnapshotError) {
    let pending = buffer
    buffer = []
    let done = try pending.withBytes { (bytes) throws(SnapshotError) -> Int in
      var place = 0
      while place < bytes.count {
        let rest = UnsafeRawBufferPointer(rebasing: bytes[place...])
        guard let count = try decodeNext(rest, at: offset + place, isEnd: isEnd) else { break }
        place += count
      }
      return place
    }
    buffer = Array(pending[done...])
    offset += done
    wantedCount = max(1, buffer.count * 2)
  }

  /// Decodes the header or one record. Returns its size, or nil if it is incomplete and more may follow.
  private mutating func decodeNext(
    _ bytes: UnsafeRawBufferPointer, at start: Int, isEnd: Bool
  ) throws(SnapshotError) -> Int? {
    do {
      return header == nil ? try decodeHeader(bytes) : try decodeRecord(bytes)
    } catch let error as MessagePackError {
      switch error {
      case .incomplete, .impossibleCount:
        if isEnd { throw .truncated(offset: start) }
        return nil
      default: throw .malformed(offset: start, error)
      }
    } catch {
      throw error as? SnapshotError ?? .inconsistent("\(error)")
    }
  }

  private mutating func decodeHeader(_ bytes: UnsafeRawBufferPointer) throws(MessagePackError) -> Int {
    var reader = MessagePackReader(bytes)
    let read = try SnapshotHeader(from: &reader)
    header = read
    transaction.index = read.lastIndex
    return reader.offset
  }

  private mutating func decodeRecord(_ bytes: UnsafeRawBufferPointer) throws -> Int {
    let type = bytes[0]
    if type >= SnapshotRecord.firstEnterprise { throw SnapshotError.enterpriseRecord(type: type) }
    let value = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
    var reader = MessagePackReader(value)
    reader.acceptsOptInFields = true
    if type == SnapshotRecord.namespaceContents {
      try restore(NamespaceContents(from: &reader))
    } else if try format[type]?.read(&reader, &transaction) != true {
      reader = MessagePackReader(value)
      try reader.skip()
      transaction.tables.unread[type, default: []].append(Array(value[..<reader.offset]))
    }
    unknownField = unknownField ?? reader.unknownField
    optInField = optInField ?? reader.optInField
    return reader.offset + 1
  }

  private mutating func restore(_ contents: NamespaceContents) throws(SnapshotError) {
    hasNamespaceContents = true
    let name = contents.scope.description.goQuoted
    guard transaction.tables.contains(contents.scope) else {
      throw .inconsistent("the snapshot has the contents of namespace \(name), but not its record")
    }
    do {
      let unknown = try transaction.within(contents.scope) { [format] transaction in
        try contents.records.bytes.withUnsafeBytes { try Self.restore($0, format, &transaction) }
      }
      unknownField = unknownField ?? unknown
    } catch {
      // Do not throw a `MessagePackError`: the caller would take it to mean that more bytes may follow.
      throw .inconsistent("namespace \(name) cannot be restored: \(error)")
    }
  }

  private static func restore(
    _ records: UnsafeRawBufferPointer, _ format: SnapshotFormat, _ transaction: inout StateTransaction
  ) throws -> UnknownField? {
    var unknownField: UnknownField?
    var rest = records[...]
    while let type = rest.popFirst() {
      var reader = MessagePackReader(UnsafeRawBufferPointer(rebasing: rest))
      reader.acceptsOptInFields = true
      guard let section = format[type], section.isNamespaced, try section.read(&reader, &transaction) else {
        throw SnapshotError.inconsistent("it has a record of the unknown type \(type)")
      }
      unknownField = unknownField ?? reader.unknownField
      rest = rest.dropFirst(reader.offset)
    }
    return unknownField
  }
}

extension RestoredState {
  /// Decodes a whole snapshot stream.
  ///
  /// - Parameter read: fills the start of a buffer with the next bytes and returns their number; 0 at the end.
  package init(_ format: SnapshotFormat, reading read: (UnsafeMutableRawBufferPointer) throws -> Int) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)
    defer { buffer.deallocate() }
    var decoder = SnapshotDecoder(format)
    while true {
      let count = min(try read(buffer), buffer.count)
      if count <= 0 { break }
      try decoder.consume(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
    self = try decoder.finish()
  }
}
