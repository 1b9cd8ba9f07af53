package import Model
import NIOPosix
import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

/// Rolls a key, or all keys below a prefix, back to the values and flags that they had at an index. The leader logs a
/// transaction.
package struct KVRollback: DescribedWrite, NamespacedWrite {
  package static let method = "KVS.Rollback"
  package static let keysMax = 100_000
  /// Of all keys and values.
  package static let bytesMax = 32 << 20

  package var key = ""
  package var isPrefix = false
  package var target: UInt64 = 0
  /// Refuses the rollback if one of the keys has changed after this index; 0 if one exists.
  package var unchangedSince: UInt64?
  package var isDryRun = false
  /// Whether to skip the keys under a prefix whose value at the index was purged, instead of rejecting the rollback.
  package var skipsPurged = false

  package init() {}

  package init(_ keys: KeySelection, to target: UInt64) {
    key = keys.name
    isPrefix = keys.isPrefix
    self.target = target
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<RollbackOutcome> {
    try context.require(.keyWrite(key))
    return .asynchronous { completion in
      // The work grows with the number of changes since the index.
      NIOThreadPool.singleton.submit { _ in completion(Result { () throws(ServerError) in try transaction(context) }) }
    }
  }

  func transaction(_ context: WriteContext) throws(ServerError) -> PreparedWrite<RollbackOutcome> {
    var plan = RollbackPlan(KeySelection(key, isPrefix: isPrefix), in: context.state)
    do throws(HistoryRefusal) {
      if let unchangedSince { try plan.requireUnchanged(since: unchangedSince) }
      try plan.goBack(to: target, skippingPurged: skipsPurged)
    } catch {
      try plan.requirePermissions(of: context.reader())
      return .immediate(RollbackOutcome(error))
    }
    try plan.requirePermissions(of: context.reader())
    let outcome = plan.outcome
    if isDryRun || plan.operations.isEmpty { return .immediate(outcome) }
    var request = TxnRequest()
    request.datacenter = context.datacenter
    request.token = try context.author(.rollback).logged
    request.ops = plan.operations
    if unchangedSince != nil, context.allServersKnow(.unchangedKeys) {
      request.ops.insert(UnchangedKeys.operation(KeySelection(key, isPrefix: isPrefix), in: context.state), at: 0)
    }
    return .command(Command(request)) { (result) throws(ServerError) in
      _ = try result.success(prefix: MatchedPhrase.applyFailed)
      guard let error = result.as(TxnResponse.self)?.errors.first else { return outcome }
      return RollbackOutcome(HistoryRefusal(.conflict, "a key has changed during the rollback: \(error.what)"))
    }
  }

  package typealias Response = RollbackOutcome
  package static let arguments = describe("KeyRollbackRequest") {
    $0.field("Key", \.write.key)
    $0.field("Recurse", \.write.isPrefix)
    $0.field("To", \.write.target)
    $0.field("CAS", \.write.unchangedSince)
    $0.field("DryRun", \.write.isDryRun)
    $0.field("SkipPurged", \.write.skipsPurged)
  }
}

/// The keys that a rollback has changed, or why it has changed none.
package struct RollbackOutcome: Record {
  package var restored: [String] = []
  package var deleted: [String] = []
  /// The keys under a prefix that differ but were not rolled back: those that have a session or a TTL, now or at the
  /// index, and those whose value was purged.
  package var skipped: [String] = []
  package var refusal: HistoryRefusal?

  package init() {}
  init(_ refusal: HistoryRefusal) { self.refusal = refusal }

  package static let schema = Schema<RollbackOutcome>("RollbackOutcome") {
    $0.field("Restored", \.restored)
    $0.field("Deleted", \.deleted)
    $0.field("Skipped", \.skipped)
    $0.field("Refusal", \.refusal, .hiddenInJSON)
  }
}

/// Finds the operations of a rollback. Each is conditional, so a change in the meantime fails them all.
private struct RollbackPlan {
  private let keys: KeySelection
  private let state: StateSnapshot
  private(set) var operations: [TxnOp] = []
  private(set) var outcome = RollbackOutcome()
  /// The keys that it changes, and one that a refusal names.
  private var touched: [String] = []
  private var bytes = 0

  init(_ keys: KeySelection, in state: StateSnapshot) {
    self.keys = keys
    self.state = state
  }

  func requireUnchanged(since index: UInt64) throws(HistoryRefusal) {
    let rows = state.tables.kv.rows
    var newest = keys.isPrefix ? rows.newest(prefix: keys.bytes) : rows.value(keys.bytes)?.value.modifyIndex ?? 0
    if index > 0 {
      let log = state.tables.keyHistory.log(for: keys)
      // Only the history records deletions.
      if index < log.oldestIndex, keys.isPrefix || newest == 0, newest <= index { throw .tooOld(index, log) }
      log.forEachChange(of: keys, after: index) {
        newest = max(newest, $0.value.change.index)
        return false
      }
    }
    if newest > index { throw HistoryRefusal(.conflict, "there is a change at index \(newest), after index \(index)") }
  }

  mutating func goBack(to index: UInt64, skippingPurged: Bool) throws(HistoryRefusal) {
    let past = try PastKeys(keys, at: index, in: state)
    for row in past.changed.values {
      let key = row.value.change.key
      let old = row.value.previous?.value
      let current = state.tables.kv[exact: key]?.value
      if !row.value.isPreviousPurged, old?.value == current?.value, old?.flags == current?.flags { continue }
      if keys.isPrefix, old?.isTransient == true || current?.isTransient == true || skippingPurged && past.isPurged(key)
      {
        outcome.skipped.append(key)
        continue
      }
      touched.append(key)
      try past.requireValue(of: key)
      try Self.requireLasting(key, from: current, to: old)
      try change(key, from: current, to: old)
    }
  }

  private static func requireLasting(_ key: String, from current: KVEntry?, to old: KVEntry?) throws(HistoryRefusal) {
    if old == nil, let session = current?.session, !session.isEmpty {
      throw HistoryRefusal(
        .conflict,
        "\(key.goQuoted) did not exist at that index, and deleting it would take its lock from session \(session): release the lock first"
      )
    }
    if current == nil, old?.isTransient == true {
      throw HistoryRefusal(
        .conflict,
        "\(key.goQuoted) had a session or a TTL at that index, and would be restored without one: write it again instead"
      )
    }
  }

  private mutating func change(_ key: String, from current: KVEntry?, to old: KVEntry?) throws(HistoryRefusal) {
    // The key keeps its lock and its TTL.
    var entry = current ?? KVEntry()
    entry.key = key
    entry.value = old?.value ?? Bytes()
    entry.flags = old?.flags ?? 0
    var operation = TxnOp()
    operation.kv = TxnKVOp(old == nil ? .deleteCAS : .cas, entry)
    operations.append(operation)
    if old == nil { outcome.deleted.append(key) } else { outcome.restored.append(key) }
    bytes += key.utf8.count + entry.value.count
    guard operations.count > KVRollback.keysMax || bytes > KVRollback.bytesMax else { return }
    throw HistoryRefusal(
      .tooLarge,
      "a rollback changes at most \(KVRollback.keysMax) keys with \(KVRollback.bytesMax) bytes: choose a longer prefix")
  }

  /// No error or result names a key that the token may not read.
  mutating func requirePermissions(of reader: Reader?) throws(ServerError) {
    guard let reader else { return }
    for key in touched {
      guard reader.allows(.keyRead(key)) else { throw .permissionDenied("") }
      try reader.require(.keyWrite(key))
    }
    outcome.skipped.removeAll { !reader.allows(.keyRead($0)) }
  }
}

extension KVEntry {
  /// Whether the key says that its writer is alive, which no rollback can make true.
  fileprivate var isTransient: Bool { !session.isEmpty || !expirationTime.isUnset }
}
