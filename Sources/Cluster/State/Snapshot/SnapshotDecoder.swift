import Model

/// Decodes a state from a snapshot stream, which may arrive in pieces of any size.
package struct SnapshotDecoder: ~Copyable {
  private var transaction = StateTransaction(StateSnapshot(), recordsChanges: false)
  private var header: SnapshotHeader?
  /// Received bytes that are not decoded yet.
  private var buffer: [UInt8] = []
  /// The position of `buffer` in the stream.
  private var offset = 0
  /// Decoding is retried when the buffer has this size, so that a long record is not decoded again with every piece.
  private var wantedCount = 1
  /// Converted at the end, when all config entries are known.
  private var legacyIntentions: [Intention] = []
  private var unknownField: UnknownField?

  package init() {}

  /// Consumes the next piece of the stream.
  package mutating func consume(_ bytes: UnsafeRawBufferPointer) throws(SnapshotError) {
    buffer.append(contentsOf: bytes)
    if buffer.count >= wantedCount { try decode(isEnd: false) }
  }

  /// Ends the stream.
  package consuming func finish() throws(SnapshotError) -> RestoredState {
    try decode(isEnd: true)
    guard let header else { throw .truncated(offset: offset) }
    if let problem = transaction.restore(legacyIntentions) { throw problem }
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
    let result: Result<Int, SnapshotError> = pending.withUnsafeBytes { bytes in
      do throws(SnapshotError) {
        var place = 0
        while place < bytes.count {
          let rest = UnsafeRawBufferPointer(rebasing: bytes[place...])
          guard let count = try decodeNext(rest, at: offset + place, isEnd: isEnd) else { break }
          place += count
        }
        return .success(place)
      } catch {
        return .failure(error)
      }
    }
    let done = try result.get()
    buffer = Array(pending[done...])
    offset += done
    wantedCount = max(1, buffer.count * 2)
  }

  /// Decodes the header or one record. Returns its size, or nil if it is incomplete and more may follow.
  private mutating func decodeNext(
    _ bytes: UnsafeRawBufferPointer, at start: Int, isEnd: Bool
  ) throws(SnapshotError) -> Int? {
    let problem: SnapshotError?
    let count: Int
    do throws(MessagePackError) {
      guard header != nil else { return try decodeHeader(bytes) }
      let value = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
      var reader = MessagePackReader(value)
      problem = try decode(type: bytes[0], value, &reader)
      count = reader.offset + 1
      unknownField = unknownField ?? reader.unknownField
    } catch {
      switch error {
      case .incomplete, .impossibleCount:
        if isEnd { throw .truncated(offset: start) }
        return nil
      default: throw .malformed(offset: start, error)
      }
    }
    if let problem { throw problem }
    return count
  }

  private mutating func decodeHeader(_ bytes: UnsafeRawBufferPointer) throws(MessagePackError) -> Int {
    var reader = MessagePackReader(bytes)
    let read = try SnapshotHeader(from: &reader)
    header = read
    transaction.index = read.lastIndex
    return reader.offset
  }

  private mutating func decode(
    type: UInt8, _ bytes: UnsafeRawBufferPointer, _ reader: inout MessagePackReader
  ) throws(MessagePackError) -> SnapshotError? {
    switch type {
    case SnapshotRecord.registration: return transaction.restore(try RegisterRequest(from: &reader))
    case SnapshotRecord.coordinates: transaction.updateCoordinates(try [NodeCoordinate](from: &reader))
    case SnapshotRecord.session: transaction.store(try Session(from: &reader))
    case SnapshotRecord.kv: transaction.restore(try KVEntry(from: &reader))
    case SnapshotRecord.tombstone: transaction.restoreTombstone(try KVEntry(from: &reader))
    case SnapshotRecord.virtualIP: transaction.restore(try ServiceVirtualIP(from: &reader))
    case SnapshotRecord.freeVirtualIP: transaction.restore(try FreeVirtualIP(from: &reader))
    case SnapshotRecord.preparedQuery: return transaction.restore(try PreparedQuery(from: &reader))
    case SnapshotRecord.autopilot: transaction.tables.autopilot = Row(try AutopilotConfiguration(from: &reader))
    case SnapshotRecord.legacyIntention: legacyIntentions.append(try Intention(from: &reader))
    case SnapshotRecord.legacyACL: return transaction.restore(try LegacyACL(from: &reader))
    case SnapshotRecord.legacyBootstrap:
      try reader.skip()
      // The content is ignored: a new bootstrap requires a bootstrap reset in any case.
      transaction.bumpIndex(IndexName.aclBootstrap)
    case SnapshotRecord.caRoot: transaction.restore(try CARoot(from: &reader))
    case SnapshotRecord.caProviderState: transaction.restore(try CAProviderState(from: &reader))
    case SnapshotRecord.caConfiguration:
      transaction.tables.caConfiguration = Row(try CAConfiguration(from: &reader))
    case SnapshotRecord.configEntry: transaction.store(try ConfigEntryRequest(from: &reader).entry)
    case SnapshotRecord.federationState:
      if let state = try FederationStateRequest(from: &reader).state { transaction.store(state) }
    case SnapshotRecord.systemMetadata: transaction.store(try SystemMetadataEntry(from: &reader))
    case SnapshotRecord.aclToken: transaction.store(try ACLToken(from: &reader))
    case SnapshotRecord.aclPolicy: transaction.store(try ACLPolicy(from: &reader))
    case SnapshotRecord.aclRole: transaction.store(try ACLRole(from: &reader))
    case SnapshotRecord.aclBindingRule: transaction.store(try ACLBindingRule(from: &reader))
    case SnapshotRecord.aclAuthMethod: transaction.store(try ACLAuthMethod(from: &reader))
    case SnapshotRecord.index:
      let row = try SnapshotIndex(from: &reader)
      transaction.setIndex(row.key, row.value)
    case SnapshotRecord.firstEnterprise...: return .enterpriseRecord(type: type)
    default:
      try reader.skip()
      let value = UnsafeRawBufferPointer(rebasing: bytes[..<reader.offset])
      if !transaction.restoreCarried(type: type, value) { keep(type, bytes, reader.offset) }
    }
    return nil
  }

  /// Keeps a record of an unknown type for the next snapshot.
  private mutating func keep(_ type: UInt8, _ bytes: UnsafeRawBufferPointer, _ count: Int) {
    transaction.tables.unread[type, default: []].append(Array(bytes[..<count]))
  }
}

extension StateTransaction {
  /// Stores the objects of a registration unchanged, with their own indexes.
  ///
  /// - Returns: the error, if any.
  mutating func restore(_ request: RegisterRequest) -> SnapshotError? {
    if request.node.isEmpty { return .inconsistent(StateError.incompleteNode.description) }
    var node = request.nodeRow
    node.createIndex = request.createIndex
    node.modifyIndex = request.modifyIndex
    if nodeEntry(node.key)?.node.value != node { store(node) }
    if let service = request.serviceRow {
      if service.id.isEmpty || service.service.isEmpty {
        return .inconsistent(StateError.incompleteService(node: node.node).description)
      }
      store(service, node: node.key)
    }
    for check in request.checkRows {
      if check.checkID.isEmpty { return .inconsistent(StateError.checkWithoutID(node: node.node).description) }
      if nodeEntry(check.nodeKey) == nil { return .inconsistent(StateError.missingNode.description) }
      if !check.serviceID.isEmpty, serviceEntry(check.serviceID, node: check.nodeKey) == nil {
        return .inconsistent(StateError.unknownService(id: check.serviceID, check: check.checkID).description)
      }
      store(check)
    }
    return nil
  }

  /// Stores a query unchanged, with its own indexes.
  ///
  /// - Returns: the error, if any.
  mutating func restore(_ query: PreparedQuery) -> SnapshotError? {
    do throws(StateError) {
      try store(query)
      return nil
    } catch {
      return .inconsistent(error.description)
    }
  }

  /// Converts a token of a release before 1.4.
  ///
  /// - Returns: the error, if any.
  mutating func restore(_ legacy: LegacyACL) -> SnapshotError? {
    if legacy.id.isEmpty {
      return .inconsistent(
        "the snapshot has an ACL of a release before 1.4 without an ID: restore it with Consul 1.4 to 1.10, wait until "
          + "\"consul acl token list\" shows an accessor for each token, and save another one there")
    }
    store(legacy.token)
    return nil
  }

  /// Stores a key unchanged, with its own indexes.
  mutating func restore(_ entry: KVEntry) {
    bumpIndex(IndexName.kvs, to: entry.modifyIndex)
    tables.kv.put(Row(entry), owner: owner)
  }

  mutating func restoreTombstone(_ entry: KVEntry) {
    bumpIndex(IndexName.tombstones, to: entry.modifyIndex)
    tables.tombstones.put(Tombstone(key: entry.key, index: entry.modifyIndex), owner: owner)
  }
}

extension RestoredState {
  /// Decodes a whole snapshot stream.
  ///
  /// - Parameter read: fills the start of a buffer with the next bytes and returns their number; 0 at the end.
  package init(reading read: (UnsafeMutableRawBufferPointer) throws -> Int) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)
    defer { buffer.deallocate() }
    var decoder = SnapshotDecoder()
    while true {
      let count = min(try read(buffer), buffer.count)
      if count <= 0 { break }
      try decoder.consume(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
    self = try decoder.finish()
  }
}

extension StateStore {
  /// Replaces the state by that of a snapshot stream and wakes all watches. A stream that is invalid, or that cannot be taken
  /// over whole, changes nothing.
  package func restore(reading read: (UnsafeMutableRawBufferPointer) throws -> Int) throws {
    let state = try RestoredState(reading: read)
    if let field = state.unknownField { throw SnapshotError.unknownField(field) }
    replace(with: state)
  }
}
