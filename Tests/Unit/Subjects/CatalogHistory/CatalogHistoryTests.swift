import Basics
import Model
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import ProconsulTestSeed
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

extension CatalogChange {
  /// What it is about, as a mirror tells it from the others.
  fileprivate var subject: String {
    let instance = service.map { "/\($0.value.id)" }
    return entryName + nodeName + (instance ?? check.map { ":\($0.value.checkID)" } ?? "")
  }

  fileprivate var line: String { "\(index) \(operation) \(subject)" + (previousStatus.map { " was \($0)" } ?? "") }
}

@Suite struct CatalogHistoryTests {
  private let catalog = Catalog()

  init() { keep(CatalogHistorySettings()) }

  private func keep(_ settings: CatalogHistorySettings) {
    catalog.store.write { $0.tables.keepHistory(of: CatalogChange.self, [settings.feed, settings.timeline]) }
  }

  private func changes(after index: UInt64, count: Int = 1000, for reader: Reader? = nil) -> CatalogPage {
    CatalogListChanges(FeedCursor(after: index, count: count)).page(in: catalog.state, for: reader).value.page
  }

  private func timeline(of service: String, for reader: Reader? = nil) -> CatalogPage {
    var query = CatalogTimeline()
    query.service = service
    return query.page(in: catalog.state, for: reader).value.page
  }

  private func reader(_ permissions: Permission...) throws -> Reader {
    try RequestAuthorization("token", in: .default, Allowing(Set(permissions))).reader()
  }

  @Test func aRemovedNodeTakesItsInstancesAndChecksAlongInOneTransaction() {
    catalog.register("n", service: service("web"), checks: [check("c", service: "web")])
    catalog.register("n", service: service("web"), checks: [check("c", service: "web")])
    catalog.register("n", checks: [check("c", .critical, service: "web")])
    catalog.register("far", peer: "other", service: service("web"))
    catalog.deregister("n")
    #expect(
      changes(after: 0).changes.map(\.line) == [
        "1 register n", "1 register n/web", "1 register n:c", "3 update n:c was passing", "5 deregister n:c",
        "5 deregister n/web", "5 deregister n",
      ])
    #expect(changes(after: 0, count: 1).changes.count == 3)
  }

  @Test(arguments: [false, true]) func aMirrorEqualsTheContentsAtEveryIndex(isLimited: Bool) throws {
    let reader = isLimited ? try reader(.nodeRead("a"), .nodeRead("b"), .serviceRead("web")) : nil
    var random = SeededRandom(seed: TestSeed.value)
    func pick(_ names: String...) -> String { names[Int.random(in: names.indices, using: &random)] }
    func rows(_ change: CatalogChange) -> [UInt8] {
      change.node?.value.messagePack ?? change.service?.value.messagePack ?? change.check?.value.messagePack ?? []
    }
    var mirror: [String: [UInt8]] = [:]
    var index: UInt64 = 0
    for step in 0..<1000 {
      let node = pick("a", "b", "c")
      let id = pick("1", "2")
      switch Int.random(in: 0..<10, using: &random) {
      case 0: catalog.deregister(node)
      case 1: catalog.deregister(node, service: id)
      case 2: catalog.deregister(node, check: pick("x", "y"))
      // The same id with another name renames a node, and an instance.
      case 3: catalog.register(node, id: "00000000-0000-4000-8000-00000000000\(id)", address: "192.0.2.\(id)")
      case 4...6:
        catalog.register(node, service: service(pick("web", "db"), id: id, port: step % 2), skipNodeUpdate: true)
      default:
        let status: CheckStatus = Bool.random(using: &random) ? .passing : .critical
        catalog.register(
          node, checks: [check(pick("x", "y"), status, service: pick("", id), output: id)], skipNodeUpdate: true)
      }
      let page = changes(after: index, for: reader)
      for change in page.changes {
        #expect((mirror[change.subject] == nil) == (change.operation == "register"), "\(change.line)")
        mirror[change.subject] = change.operation == "deregister" ? nil : rows(change)
      }
      index = page.index
      let contents = CatalogListContents().page(in: catalog.state, for: reader).value.page
      try #require(contents.index == index)
      try #require(
        mirror == Dictionary(uniqueKeysWithValues: contents.changes.map { ($0.subject, rows($0)) }), "step \(step)")
    }
  }

  @Test func theTimelineOfAServiceHasItsFormerNodesButNoOtherServiceAndNoMereOutput() {
    catalog.register("n", service: service("web"), checks: [check("c", service: "web"), check("disk")])
    catalog.register("n", service: service("db"))
    catalog.register("m", checks: [check("disk")])
    catalog.register("n", checks: [check("c", service: "web", output: "still fine")])
    catalog.register("n", checks: [check("disk", .warning)])
    catalog.deregister("n", service: "web")
    #expect(
      timeline(of: "WEB").changes.map(\.line) == [
        "6 deregister n/web", "6 deregister n:c", "5 update n:disk was passing", "1 register n:disk", "1 register n:c",
        "1 register n/web", "1 register n",
      ])
  }

  @Test func theTimelineDoesNotTellWhereAHiddenServiceRuns() throws {
    catalog.register("n", service: service("web"), checks: [check("disk")])
    #expect(timeline(of: "web", for: try reader(.nodeRead("n"))).changes.isEmpty)
  }

  @Test func outputThatFillsTheFeedLeavesTheTimelineAlone() {
    var settings = CatalogHistorySettings()
    settings.feed.sizeLimit = 64 << 10
    keep(settings)
    catalog.register("n", service: service("web"))
    for number in 0..<500 { catalog.register("n", checks: [check("c", service: "web", output: String(number))]) }
    #expect(changes(after: 0).refusal?.kind == .gone)
    #expect(timeline(of: "web").changes.map(\.line) == ["2 register n:c", "1 register n/web", "1 register n"])
  }
}
