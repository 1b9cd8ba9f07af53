import Model
import NIOCore
import ProconsulKernel
import ProconsulMeshRules
import Synchronization

/// Reads the config entries of the primary datacenter, including its intentions.
///
/// Releases before 1.9 keep intentions in a table of their own, and so leave them out of the list of config entries.
/// The same happens if such a server only forwards the request. A list without intentions therefore never proves that
/// there are none: only `Intention.List` does, which every release answers in full.
final class PrimaryEntries: Sendable {
  private let secondary: SecondaryDatacenter
  private let loop: any EventLoop
  /// The index of the last `Intention.List`; nil while the list of config entries contains the intentions.
  private let intentionIndex = Mutex<UInt64?>(nil)

  init(_ secondary: SecondaryDatacenter, on loop: any EventLoop) {
    self.secondary = secondary
    self.loop = loop
  }

  /// Waits until an entry has changed after `options.minIndex`, or an intention has changed since the last call.
  ///
  /// - Returns: all entries, and the index for the next call.
  func next(_ options: QueryOptions) async throws(ServerError) -> (entries: [ConfigEntry], index: UInt64) {
    let all = ConfigEntryListAll(ConfigEntryReplicationPlan.kinds)
    var immediate = options
    immediate.minIndex = 0
    let known = intentionIndex.withLock { exchange(&$0, with: nil) }
    if let known, options.minIndex > 0 { await waitForChange(of: all, options, orOfIntentionsAfter: known) }
    let listed = try await read(all, known == nil ? options : immediate)
    let others = listed.value.filter { $0.kind != .serviceIntentions }
    let hasIntentions = others.count < listed.value.count
    // While an upgraded Consul converts its table, it lists only some of the intentions as config entries.
    let mayBeConverting = known != nil || options.minIndex == 0
    guard options.scope.isDefault, !hasIntentions || mayBeConverting else { return (listed.value, listed.index) }
    do throws(ServerError) {
      let table = try await read(IntentionList(), immediate)
      if hasIntentions, !table.value.isFromLegacyTable { return (listed.value, listed.index) }
      let entries = try Self.entries(of: table.value.intentions)
      intentionIndex.withLock { $0 = table.index }
      return (others + entries, listed.index)
    } catch .meshDisabled {
      return (listed.value, listed.index)
    }
  }

  /// The entries that hold the intentions of a release before 1.9.
  static func entries(of intentions: [Intention]) throws(ServerError) -> [ConfigEntry] {
    // An intention without an ID is part of an entry that may have further fields.
    guard intentions.allSatisfy({ !$0.id.isEmpty }) else {
      throw .rejected("the primary datacenter has listed intentions that its config entries did not contain")
    }
    do throws(ConfigEntryError) {
      return try ServiceIntentions.converted(intentions).map { ConfigEntry($0) }
    } catch {
      throw .rejected(error.description)
    }
  }

  /// Also ends if a query fails. The read that follows reports a lasting failure.
  private func waitForChange(of all: ConfigEntryListAll, _ options: QueryOptions, orOfIntentionsAfter index: UInt64)
    async
  {
    var ofIntentions = options
    ofIntentions.minIndex = index
    await withTaskGroup(of: Void.self) { [ofIntentions] group in
      group.addTask { _ = try? await self.read(all, options) }
      group.addTask { _ = try? await self.read(IntentionList(), ofIntentions) }
      await group.next()
      group.cancelAll()
    }
  }

  private func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions
  ) async throws(ServerError) -> Answer<Query.Reply> {
    let answer = try await secondary.answer(to: query, options, on: loop)
    // Filtered entries would look deleted.
    if answer.isFiltered {
      throw .permissionDenied("the replication token may not read all config entries of the primary datacenter")
    }
    return answer
  }
}
