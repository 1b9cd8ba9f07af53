package import Model
package import ProconsulAuthorization
import ProconsulACL
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The changes of config entries or of policies, newest first. A page never ends within a transaction.
package struct ConfigListChanges: PageQuery {
  package typealias Content = ConfigPageContent
  package typealias Reply = PendingPage<ConfigPage>
  package typealias Response = IndexedReply<ConfigPageContent>
  package static let method = "ConfigEntry.ListChanges"

  /// The entries to list. For the kind `ConfigChange.policyKind`, the name is a current or former name of the policy.
  var selection = EntrySelection()
  var policyID = ""
  var set = ""
  /// Only those with a lower index.
  var before = UInt64.max
  var count = PageRoom.defaultCount

  package init() {}

  private var isOfPolicies: Bool { selection.kind == ConfigChange.policyKind }

  package var needsRefining: Bool { true }

  /// Always sent to the primary datacenter: rollbacks use its indexes, and only its servers know the authors.
  package func forPrimary(_ here: ForwardingContext) -> Self? { self }

  package func permission(_ reader: Reader) -> Permission? {
    isOfPolicies ? .aclRead : selection.id(in: reader.scope)?.historyPermission
  }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<Reply> {
    let scopes = selection.scopes(in: state, set: state.scope.set(named: set))
    let table = isOfPolicies ? IndexName.aclPolicies : IndexName.configEntries
    let readable = scopes.filter { $0 == scopes.first || reader?.in($0).isOutsider != true }
    let index = readable.reduce(state.restoredAt) { max($0, state.tables.in($1).index(of: table)) }
    return QueryResult(
      index: index, value: .deferred { page(of: readable, at: index, in: state, for: reader) },
      watch: readable.map { .index(table).in($0) })
  }

  private func page(of scopes: [Scope], at index: UInt64, in state: StateSnapshot, for reader: Reader?) -> ConfigPage {
    let policyKeys = policyID.isEmpty ? KeySelection.policies : .policy(policyID)
    let keys = isOfPolicies ? policyKeys : selection.keys(in: state.scope)
    let logs = scopes.map { state.tables.in($0)[ConfigChange.history].longestLog(for: keys) }
    var page = ConfigPage(of: logs[0].complete(for: keys), in: state)
    page.index = index
    var changes: [Row<ConfigChange>] = []
    for log in logs {
      log.forEachChange(of: keys, after: 0) {
        changes.append($0)
        return true
      }
    }
    let isSelected = filter(for: changes, set: state.scope.set(named: set))
    var room = PageRoom(count: count)
    for row in changes.sorted(by: { $0.value.index > $1.value.index }) {
      let change = row.value
      guard change.index < before, isSelected(change) else { continue }
      if let reader, !change.isVisible(to: reader) {
        // Unlike in Consul's lists, also for a request without a token: it must not seem that nothing has changed.
        page.isFiltered = true
        continue
      }
      page.hasMore = room.isFull && change.index != page.changes.last?.index
      if page.hasMore { break }
      room.take(bytes: change.shownSize)
      page.append(change)
    }
    return page
  }

  private func filter(for changes: [Row<ConfigChange>], set: String?) -> (ConfigChange) -> Bool {
    guard isOfPolicies, !selection.name.isEmpty else { return { selection.includes($0, set: set) } }
    let named = changes.map(\.value).filter { change in
      [change.policyBefore, change.policyAfter].contains { $0?.value.name.isSameName(as: selection.name) == true }
    }
    let ids = Set(named.map(\.policyID))
    return { ids.contains($0.policyID) }
  }

  package static func isLong(_ reply: Reply) -> Bool { reply.page.changes.isLong }

  package static let arguments = describe("ConfigChangesRequest") {
    $0.field("Selection", \.query.selection)
    $0.field("PolicyID", \.query.policyID)
    $0.field("Set", \.query.set)
    $0.field("Before", \.query.before)
    $0.field("Count", \.query.count)
  }
}

package struct ConfigPage: HistoryPage {
  package var changes: [ConfigChange] = []
  package var index: UInt64 = 0
  package var oldestIndex: UInt64 = 0
  package var historyID = ""
  package var hasMore = false
  package var isFiltered = false
  package var refusal: HistoryRefusal?

  package init() {}

  package mutating func append(_ kept: ConfigChange) { changes.append(kept) }

  package static let schema = Schema<ConfigPage>("ConfigPage") {
    $0.field("Changes", \.changes)
    $0.field("Index", \.index)
    $0.field("OldestIndex", \.oldestIndex)
    $0.field("History", \.historyID)
    $0.field("More", \.hasMore)
    $0.field("Filtered", \.isFiltered)
    $0.field("Refusal", \.refusal)
  }
}

package enum ConfigPageContent: IndexedContent {
  package static let empty = ConfigPage()
  package typealias Value = ConfigPage
  package static let schema = describe("IndexedConfigPage", "Page")
}
