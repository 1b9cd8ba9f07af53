package import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulStore

/// One change of a config entry or an ACL policy, with both versions. Every server derives it while it applies a command.
package struct ConfigChange: Record {
  package static let policyKind = "acl-policy"

  /// The log index of the command; 0 in a preview.
  package var index: UInt64 = 0
  package var time = Timestamp()
  /// The kind of the config entry, or `policyKind`.
  package var kind = ""
  package var name = ""
  package var scope = Scope.default
  /// The version before the change; nil if the entry did not exist. Private keys are removed from both versions.
  package var before: ConfigEntry?
  package var after: ConfigEntry?
  /// Whether a private key was removed from `before`.
  var beforeLacksKey = false
  package var policyBefore: Row<ACLPolicy>?
  package var policyAfter: Row<ACLPolicy>?
  /// How many entries the command has changed, including this one.
  package var batchSize = 1
  package var accessorID = ""
  /// The raw value of a `ChangeCause`; "" for an ordinary write.
  package var cause = ""
  /// The estimated memory use of this change, in bytes.
  package var size = 0

  package init() {}

  /// The bytes added for this record and its allocation headers.
  private static let overhead = 1024
  /// The ratio of a config entry's size in memory to its encoded size.
  private static let decodedFactor = 2

  init(_ id: ConfigEntryID, from old: ConfigEntry?, to new: ConfigEntry?) {
    kind = id.kind.rawValue
    name = id.service.name
    scope = id.service.scope
    let old = old.map(RedactedEntry.init)
    let new = new.map(RedactedEntry.init)
    before = old?.entry
    beforeLacksKey = old?.lacksKey == true
    after = new?.entry
    size = Self.overhead + Self.decodedFactor * ((old?.encodedSize ?? 0) + (new?.encodedSize ?? 0))
  }

  init(from old: ACLPolicy?, to new: ACLPolicy?, in scope: Scope) {
    kind = Self.policyKind
    name = (new ?? old)?.name ?? ""
    self.scope = scope
    policyBefore = old.map { Row($0) }
    policyAfter = new.map { Row($0) }
    size = [old, new].compactMap(\.self).reduce(Self.overhead) { $0 + $1.rules.utf8.count + $1.description.utf8.count }
  }

  /// The changed config entry; nil for a policy.
  package var entryID: ConfigEntryID? { ConfigEntryKind(rawValue: kind).map { ConfigEntryID($0, name, in: scope) } }
  package var policyID: String? { (policyAfter ?? policyBefore)?.value.id }

  func belongs(toSet set: String) -> Bool { before?.owningSet == set || after?.owningSet == set }

  package static let schema = Schema<ConfigChange>("ConfigChange") {
    $0.field("Index", \.index, .omitEmpty)
    $0.field("Time", \.time, .omitEmpty)
    $0.field("Kind", \.kind)
    $0.field("Name", \.name)
    $0.scope(\.scope)
    $0.field("Before", \.before, .omitEmpty)
    $0.field("After", \.after, .omitEmpty)
    $0.field("BeforeLacksKey", \.beforeLacksKey, .hiddenInJSON)
    $0.field("PolicyBefore", \.policyBefore, .omitEmpty)
    $0.field("PolicyAfter", \.policyAfter, .omitEmpty)
    $0.field("BatchSize", \.batchSize)
    $0.field("AccessorID", \.accessorID, .omitEmpty)
    $0.field("Cause", \.cause, .omitEmpty)
    $0.field("Size", \.size, .hiddenInJSON)
  }
}

extension ConfigChange: Guarded {
  /// - Parameter reader: the caller, with its permissions in all namespaces.
  package func isVisible(to reader: Reader) -> Bool {
    reader.in(entryID?.home ?? scope).allows(entryID?.historyPermission ?? .aclRead)
  }
}

extension ConfigEntryID {
  /// Everybody may read some entries, but not their removed values and their authors.
  var historyPermission: Permission { kind.readPermission(service.name) ?? .meshRead }
}

extension Reader {
  func mayRead(_ id: ConfigEntryID) -> Bool {
    let reader = self.in(id.home)
    // Some kinds need no read permission, but still require access to the partition.
    guard let permission = id.kind.readPermission(id.service.name) else { return !reader.isOutsideOfPartition }
    return reader.allows(permission)
  }
}

extension ConfigChange: LoggedChange {
  package var key: String { entryID.map(KeySelection.entry)?.name ?? KeySelection.policy(policyID ?? "").name }
  package var shownSize: Int { size }

  package static var hasKeysOfUsers: Bool { true }
  package static let history = StateKey(initially: History<Self>())
  package static let bookmarkWatch = History<Self>.bookmarkWatch()
  package static let frameSchema = HistoryFrame<Self>.describe()

  package static func rules(in settings: Components) -> [RetentionRule] {
    [(settings[ConfigHistorySettings.self] ?? ConfigHistorySettings()).rule]
  }

  package static func observeChanges(in tables: inout Tables) {
    tables.entryObserver = EntryObserver { transaction, old, new, count in
      // Skip what the leader derives: some entries entirely, and the status of others.
      guard let entry = new ?? old, !entry.kind.traits.isServerManaged, old?.authored != new?.authored else { return }
      var change = ConfigChange(ConfigEntryID(entry), from: old, to: new)
      change.batchSize = count
      transaction.append(change)
    }
    tables.policyObserver = PolicyObserver { transaction, old, new in
      if old?.contentHash == new?.contentHash { return }
      transaction.append(ConfigChange(from: old, to: new, in: transaction.scope))
    }
  }
}

extension StateTransaction {
  fileprivate mutating func append(_ change: consuming ConfigChange) {
    change.index = index
    change.time = time
    change.accessorID = author.accessorID
    change.cause = author.cause
    record(change.key) { [change] in change }
  }
}

// The keys of the history. They contain no slash, so a full log drops the versions of one busy entry, not those of its
// whole kind.
extension KeySelection {
  static let entries = KeySelection("entry ", isPrefix: true)
  static let policies = KeySelection("policy ", isPrefix: true)

  static func entry(_ id: ConfigEntryID) -> KeySelection {
    KeySelection("\(entries.name)\(id.kind.rawValue) \(id.key.folded)", isPrefix: false)
  }

  static func policy(_ id: String) -> KeySelection { KeySelection(policies.name + id.folded, isPrefix: false) }
}

extension StateSnapshot {
  /// The log index that this version's config entries and policies correspond to.
  var configIndex: UInt64 { max(tables[ConfigChange.history].newestIndex(in: self), restoredAt) }

  /// The changes after an index, oldest first.
  ///
  /// - Throws: if the history does not have all of those changes.
  func configChanges(of keys: KeySelection, after index: UInt64) throws(HistoryRefusal) -> [ConfigChange] {
    let log = tables[ConfigChange.history].log(for: keys)
    guard index <= configIndex else { throw .tooNew(index, than: configIndex) }
    guard index >= log.oldestIndex else { throw .tooOld(index, log) }
    var changes: [ConfigChange] = []
    log.forEachChange(of: keys, after: index) {
      changes.append($0.value)
      return true
    }
    return changes
  }

  /// Whether an entry or a policy may have changed after an index.
  ///
  /// - Parameter lastWrite: the latest index at which the object can have been written. It is used if the history does
  ///   not reach back to `index`.
  func mayHaveChanged(_ key: KeySelection, after index: UInt64, lastWrite: UInt64) -> Bool {
    if index < restoredAt || index > configIndex { return true }
    return (try? configChanges(of: key, after: index)).map { !$0.isEmpty } ?? (lastWrite > index)
  }
}
