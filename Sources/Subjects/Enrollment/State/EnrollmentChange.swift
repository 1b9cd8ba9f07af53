import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulStore

/// Atomically writes and deletes enrollment records. It changes nothing if any of the records was modified after it was
/// read.
struct EnrollmentChange: Record, RecordCommand {
  struct Entry: Record {
    var key = ""
    /// The record's new value; empty to delete the record.
    var value = Secret()
    /// The `ModifyIndex` that the record must have; 0 if it must not exist.
    var expectedIndex: UInt64 = 0

    static let schema = Schema<Entry>("EnrollmentEntry") {
      $0.field("Key", \.key)
      $0.field("Value", \.value)
      $0.field("ExpectedIndex", \.expectedIndex)
    }
  }

  static let commandType = CommandType(56, feature: .enrollment)

  var entries: [Entry] = []
  /// Without effect. The logs of release 0.5 have this field.
  private var storesEphemeral = false

  func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    let before = transaction.snapshot()
    guard entries.allSatisfy({ before.systemMetadata($0.key)?.value.modifyIndex ?? 0 == $0.expectedIndex }) else {
      return .bool(false)
    }
    guard entries.allSatisfy({ $0.key.hasPrefix(EnrollmentKey.prefix) }) else {
      return .failed("the command names a key that does not belong to enrollment")
    }
    for entry in entries {
      var stored = SystemMetadataEntry()
      stored.key = entry.key
      stored.value = entry.value
      _ = try SystemMetadataRequest(entry.value.isEmpty ? .delete : .upsert, stored).apply(to: &transaction)
      if entry.key == EnrollmentKey.datacenter { transaction.notifyWatchers(of: .enrolledDatacenter) }
    }
    return .bool(true)
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.aclWrite)] }

  static let schema = Schema<EnrollmentChange>("EnrollmentChange") {
    $0.field("Entries", \.entries)
    $0.field("Ephemeral", \.storesEphemeral, .omitEmptyOnWire)
  }
}

/// Builds an `EnrollmentChange` against one version of the state.
struct EnrollmentEdit {
  let state: StateSnapshot
  private(set) var change = EnrollmentChange()

  init(_ state: StateSnapshot) { self.state = state }

  /// Stores the datacenter's record with a new revision.
  mutating func publish(_ enrolled: EnrolledDatacenter) {
    var enrolled = enrolled
    enrolled.revision = Identifier.random()
    set(EnrollmentKey.datacenter, enrolled.json)
    set(EnrollmentKey.revision, enrolled.revision)
  }

  mutating func put(_ machine: Machine) {
    set(EnrollmentKey.machine(machine.node, in: machine.scope), machine.json)
  }

  mutating func put(_ token: JoinTokenRecord) {
    set(EnrollmentKey.joinTokens + token.id, token.json)
  }

  mutating func remove(_ machine: Machine) { set(EnrollmentKey.machine(machine.node, in: machine.scope), "") }
  mutating func remove(_ token: JoinTokenRecord) { set(EnrollmentKey.joinTokens + token.id, "") }

  mutating func expel(_ machine: Machine) {
    remove(machine)
    set(EnrollmentKey.expelled + machine.id, machine.json)
  }

  mutating func removeAll() {
    for row in state.systemMetadata(prefix: EnrollmentKey.prefix).value { set(row.value.key, "") }
  }

  private mutating func set(_ key: String, _ value: String) {
    let index = state.systemMetadata(key)?.value.modifyIndex ?? 0
    change.entries.append(.init(key: key, value: Secret(value), expectedIndex: index))
  }
}

extension LogFeature {
  package static let enrollment = LogFeature(name: "enrollment", consul: nil)
}
