package import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// The changes of nodes, instances and checks after an index, oldest first.
package struct CatalogListChanges: CatalogPageQuery {
  package typealias Reply = PendingPage<CatalogPageContent.Value>
  package typealias Response = IndexedReply<CatalogPageContent>
  package static let method = "Catalog.ListChanges"

  package var cursor = FeedCursor()

  package init() {}
  package init(_ cursor: FeedCursor) { self.cursor = cursor }

  package var claimedIndex: UInt64? { cursor.after }

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.cursor.compare(with: server)
    return query
  }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<CatalogPage>> {
    cursor.page(of: .all, in: state, watch: WatchPoint.localCatalog) {
      (change: CatalogChange, page: inout CatalogPage) in
      !change.isOfConfigEntry && page.admits(change, for: reader)
    }
  }

  package static let arguments = describe("CatalogChangesRequest") {
    $0.field("After", \.query.cursor.after)
    $0.field("History", \.query.cursor.historyID)
    $0.field("Count", \.query.cursor.count)
  }
}

/// All nodes, instances and checks at one index, as registrations. The change feed continues from that index.
package struct CatalogListContents: CatalogPageQuery {
  package typealias Reply = PendingPage<CatalogPageContent.Value>
  package typealias Response = IndexedReply<CatalogPageContent>
  package static let method = "Catalog.ListContents"

  package init() {}

  package var needsRefining: Bool { true }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<CatalogPage>> {
    .immediate(.deferred { contents(of: state, for: reader) })
  }

  private func contents(of state: StateSnapshot, for reader: Reader?) -> CatalogPage {
    let tables = state.tables
    let history = tables[CatalogChange.history]
    var page = CatalogPage(of: history.log(for: .all), in: state)
    page.index = history.newestIndex(in: state)

    for entry in tables.nodes.rows.values(prefix: .of("", closed: true))
    where tables.isPresent(on: entry.node.value.key) {
      let node = entry.node.value
      func add(at index: UInt64, _ fill: (inout CatalogChange) -> Void) {
        var change = CatalogChange(.register, on: node.node)
        change.index = index
        fill(&change)
        if page.admits(change, for: reader) { page.append(change) }
      }
      add(at: node.modifyIndex) { $0.node = entry.node }
      for instance in tables.services.rows.values(prefix: node.key.prefix) {
        add(at: instance.service.value.modifyIndex) { $0.service = instance.service }
      }
      for check in (state.scope.isDefaultNamespace ? [] : entry.checks)
        + tables.checks.rows.values(prefix: node.key.prefix)
      {
        add(at: check.value.modifyIndex) { $0.check = check }
      }
    }
    return page
  }

  package static let arguments = describe("CatalogContentsRequest") { _ in }
}

/// What has happened to a service, a node or the whole catalog, newest first. A page never ends within a transaction.
package struct CatalogTimeline: CatalogPageQuery {
  package typealias Reply = PendingPage<CatalogPageContent.Value>
  package typealias Response = IndexedReply<CatalogPageContent>
  package static let method = "Catalog.Timeline"

  /// The service to report on, together with the nodes that have or had an instance of it. Like `node`, "" matches any.
  package var service = ""
  package var node = ""
  /// Whether the timeline includes the changes of all config entries.
  package var includesConfigEntries = false
  /// Only those with a lower index.
  package var before = UInt64.max
  package var count = PageRoom.defaultCount

  package init() {}

  package var needsRefining: Bool { true }

  package func page(in state: StateSnapshot, for reader: Reader?) -> QueryResult<PendingPage<CatalogPage>> {
    let log = state.tables[CatalogChange.history].log(for: .timeline)
    var newest = state.restoredAt
    log.forEachChange(of: .timeline, before: .max) { row in
      newest = max(newest, row.value.index)
      return false
    }
    return QueryResult(
      index: newest, value: .deferred { [newest] in page(of: log, at: newest, in: state, for: reader) },
      watch: WatchPoint.localCatalog + [.index(IndexName.configEntries)])
  }

  private func page(
    of log: ChangeLog<CatalogChange>, at index: UInt64, in state: StateSnapshot, for reader: Reader?
  ) -> CatalogPage {
    var page = CatalogPage(of: log, in: state)
    page.index = index
    let nodes = nodesOfService(log, in: state, for: reader)
    var room = PageRoom(count: count)
    log.forEachChange(of: .timeline, before: before) { row in
      let change = row.value
      guard selects(change, nodesOfService: nodes), page.admits(change, for: reader) else { return true }
      page.hasMore = room.isFull && change.index != page.changes.last?.index
      if page.hasMore { return false }
      room.take(bytes: change.shownSize)
      page.append(change)
      return true
    }
    return page
  }

  private func selects(_ change: CatalogChange, nodesOfService nodes: Set<String>) -> Bool {
    if change.isOfConfigEntry { return includesConfigEntries }
    guard node.isEmpty || change.nodeName.isSameName(as: node) else { return false }
    if service.isEmpty { return true }
    let name = change.service?.value.service ?? change.check?.value.serviceName ?? ""
    return name.isEmpty ? nodes.contains(change.nodeName.folded) : name.isSameName(as: service)
  }

  /// The case-folded names of the service's nodes. Only instances that the reader may see count, because the nodes
  /// would reveal where the other instances run.
  private func nodesOfService(_ log: ChangeLog<CatalogChange>, in state: StateSnapshot, for reader: Reader?) -> Set<
    String
  > {
    if service.isEmpty { return [] }
    var nodes: Set<String> = []
    func add(_ instance: Row<NodeService>, on node: String) {
      guard instance.value.service.isSameName(as: service), reader.map(instance.isVisible(to:)) ?? true else { return }
      nodes.insert(node.folded)
    }
    for instance in state.healthServiceNodes(service).value { add(instance.service, on: instance.node.value.node) }
    log.forEachChange(of: .timeline, after: 0) { row in
      if let instance = row.value.service { add(instance, on: row.value.nodeName) }
      return true
    }
    return nodes
  }

  package static let arguments = describe("CatalogTimelineRequest") {
    $0.field("ServiceName", \.query.service)
    $0.field("Node", \.query.node)
    $0.field("ConfigEntries", \.query.includesConfigEntries)
    $0.field("Before", \.query.before)
    $0.field("Count", \.query.count)
  }
}

extension KeySelection {
  fileprivate static let all = KeySelection("", isPrefix: true)
  fileprivate static let timeline = KeySelection(CatalogChange.timelineKey, isPrefix: true)
}

extension WatchPoint {
  fileprivate static let localCatalog: [WatchPoint] = [.nodes(peer: ""), .services(peer: ""), .checks(peer: "")]
}
