import ProconsulSystem
package import Model
import ProconsulKernel
import ProconsulPlantedBugs
package import ProconsulStore

extension StateTransaction {
  mutating func apply(_ request: KVSRequest) throws(StateError) -> CommandResult {
    attribute(to: request.token)
    let entry = request.dirEnt
    switch KVOp(rawValue: request.op) {
    case .set: setKey(entry)
    case .delete: deleteKey(entry.key)
    case .deleteTree: deleteKeys(prefix: entry.key)
    case .cas: return .bool(compareAndSetKey(entry))
    case .deleteCAS: return .bool(compareAndDeleteKey(entry.key, modifyIndex: entry.modifyIndex))
    case .lock: return .bool(try lockKey(entry))
    case .unlock: return .bool(try unlockKey(entry))
    case nil: throw .unknownOperation(kind: "KVS", operation: request.op)
    }
    return .done
  }

  package func keyEntry(_ key: String) -> Row<KVEntry>? { tables.kv[exact: key] }

  /// Writes a key. Keeps its lock; the writer need not hold it.
  package mutating func setKey(_ entry: KVEntry) {
    if PlantedBug.lostWrite.isActive, entry.key.hasPrefix("lost/") { return }
    var entry = entry
    let old = keyEntry(entry.key)
    entry.session = old?.value.session ?? ""
    store(entry, old: old)
  }

  /// Stores an entry unless it is unchanged.
  private mutating func store(_ entry: KVEntry, old: Row<KVEntry>?) {
    var entry = entry
    entry.scope = scope
    entry.createIndex = old?.value.createIndex ?? index
    if let old {
      entry.modifyIndex = old.value.modifyIndex
      if entry == old.value { return }
    }
    entry.modifyIndex = index
    checkInvariant(old == nil || old?.value.key == entry.key, "the old row is that of the same key")
    let row = Row(entry)
    tables.kv.put(row, owner: owner)
    keyChanged(entry.key, from: old, to: row)
    bumpIndex(IndexName.kvs)
    notifyWatchers(ofPath: entry.key)
  }

  /// Writes a key if its `modifyIndex` matches; 0 requires that the key does not exist.
  package mutating func compareAndSetKey(_ entry: KVEntry) -> Bool {
    guard keyEntry(entry.key)?.value.modifyIndex ?? 0 == entry.modifyIndex else { return false }
    setKey(entry)
    return true
  }

  package mutating func deleteKey(_ key: String) {
    guard let old = tables.kv.remove(.exact(key), owner: owner) else { return }
    keyChanged(key, from: old, to: nil)
    tables.tombstones.put(Tombstone(key: key, index: index), owner: owner)
    bumpIndex(IndexName.kvs)
    bumpIndex(IndexName.tombstones)
    notifyWatchers(ofPath: key)
  }

  /// Deletes a key if its `modifyIndex` matches. Also succeeds if the key does not exist.
  package mutating func compareAndDeleteKey(_ key: String, modifyIndex: UInt64) -> Bool {
    guard let old = keyEntry(key) else { return true }
    guard old.value.modifyIndex == modifyIndex else { return false }
    deleteKey(key)
    return true
  }

  /// Deletes all keys that start with `prefix`, with a single tombstone: no list below the prefix remains whose index could
  /// decrease.
  package mutating func deleteKeys(prefix: String) {
    let removed = tables.kv.remove(prefix: .exact(prefix), owner: owner)
    guard !removed.isEmpty else { return }
    for row in removed.values { keyChanged(row.value.key, from: row, to: nil) }
    // The list of all keys takes its index from the index table, not from tombstones.
    if !prefix.isEmpty {
      tables.tombstones.put(Tombstone(key: prefix, index: index), owner: owner)
      bumpIndex(IndexName.tombstones)
    }
    bumpIndex(IndexName.kvs)
    let keys = Listing {
      var rows = removed.values.makeIterator()
      return { rows.next()?.value.key }
    }
    notifyWatchers(ofPrefix: prefix, removed: keys)
  }

  /// Locks a key for a session and writes it.
  ///
  /// - Returns: false if another session holds the lock.
  /// - Throws: `lockWithoutSession`, `invalidSession`.
  package mutating func lockKey(_ entry: KVEntry) throws(StateError) -> Bool {
    if entry.session.isEmpty { throw .lockWithoutSession }
    guard tables.sessions[.of(entry.session)] != nil else { throw .invalidSession(id: entry.session) }
    var entry = entry
    let old = keyEntry(entry.key)
    let holder = old?.value.session ?? ""
    guard holder.isEmpty || holder == entry.session || PlantedBug.stolenLock.isActive else { return false }
    let count = old?.value.lockIndex ?? 0
    entry.lockIndex = holder.isEmpty ? count &+ 1 : count
    store(entry, old: old)
    return true
  }

  /// Unlocks a key and writes it.
  ///
  /// - Returns: false if the session does not hold the lock.
  package mutating func unlockKey(_ entry: KVEntry) throws(StateError) -> Bool {
    if entry.session.isEmpty { throw .lockWithoutSession }
    guard let old = keyEntry(entry.key), old.value.session == entry.session else { return false }
    var entry = entry
    entry.session = ""
    entry.lockIndex = old.value.lockIndex
    store(entry, old: old)
    return true
  }

  /// Releases or deletes the keys that an invalidated session holds.
  mutating func releaseLocks(of session: Session) {
    let held = tables.kv.index(Schemas.KVIndex.session).values(prefix: .of(session.id, closed: true))
    let cause = author.cause
    author.cause = ChangeCause.session.rawValue
    defer { author.cause = cause }
    for row in Array(held) {
      if session.behavior == SessionBehavior.delete {
        deleteKey(row.value.key)
      } else {
        var entry = row.value
        entry.session = ""
        store(entry, old: row)
      }
      if session.lockDelay > .zero { delayLock(row.value.key, by: session.lockDelay) }
    }
    checkInvariant(!holdsKeys(session), "no lock outlives its session")
  }

  private func holdsKeys(_ session: Session) -> Bool {
    tables.kv.index(Schemas.KVIndex.session).values(prefix: .of(session.id, closed: true)).contains { _ in true }
  }

  mutating func apply(_ request: TombstoneRequest) throws(StateError) {
    guard request.op == "reap" else { throw .unknownOperation(kind: "Tombstone", operation: request.op) }
    reapTombstones(upTo: request.reapIndex)
  }

  /// Removes the tombstones up to an index.
  package mutating func reapTombstones(upTo limit: UInt64) {
    let old = tables.tombstones.rows.values.filter { $0.index <= limit }
    guard !old.isEmpty else { return }
    for tombstone in old { tables.tombstones.remove(.exact(tombstone.key), owner: owner) }
    bumpIndex(IndexName.tombstones)
  }
}
