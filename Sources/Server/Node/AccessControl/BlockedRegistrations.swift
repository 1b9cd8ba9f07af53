import ProconsulSystem
import Model
import NIOCore
import ProconsulBaseSubjects
package import ProconsulStore
import Synchronization

/// The agent registrations that the leader has recently denied, for `operator diagnose`. Otherwise the denials would
/// appear only in the logs of those agents.
package final class BlockedRegistrations: Sendable {
  private struct Entry {
    let request: RegisterRequest
    let scope: Scope
    let time = NIODeadline.now()

    var isRecent: Bool { NIODeadline.now() - time < BlockedRegistrations.memory }
  }

  /// How long a denial is remembered. In a small cluster, an agent retries within two minutes.
  private static let memory = TimeAmount.minutes(3)
  /// The maximum number of entries. Even callers without any permission can add entries.
  private static let countMax = 64
  private static let bytesMax = 64 << 10

  private let entries = Mutex<[[String]: Entry]>([:])

  func add(_ request: RegisterRequest, in scope: Scope) {
    guard request.messagePack.count <= Self.bytesMax else { return }
    let key = [
      scope.description, request.node, request.service?.id ?? "",
      (request.check ?? request.checks.first)?.checkID ?? "",
    ]
    entries.withLock { entries in
      entries = entries.filter(\.value.isRecent)
      if entries.count < Self.countMax || entries[key] != nil { entries[key] = Entry(request: request, scope: scope) }
      checkInvariant(entries.count <= Self.countMax, "callers cannot grow the table beyond its limit")
    }
  }

  /// The nodes whose denied registrations are still missing from the catalog.
  package func nodes(in state: StateSnapshot) -> [String] {
    let pending = entries.withLock { Array($0.values) }.filter { entry in
      let (request, state) = (entry.request, state.in(entry.scope))
      guard entry.isRecent, let node = state.node(named: request.node)?.value else { return false }
      if let service = request.service { return state.service(service.id, node: request.node) == nil }
      guard let check = request.check ?? request.checks.first else { return request.changes(node) }
      return state.check(check.checkID, node: request.node)?.value.status != check.status
    }
    return Set(pending.map(\.request.node)).sorted()
  }
}
