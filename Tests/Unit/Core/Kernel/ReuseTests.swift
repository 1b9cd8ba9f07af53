import Model
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulKernel

private func row(_ name: String, address: String = "") -> Row<Node> {
  var node = Node()
  node.node = name
  node.address = address
  return Row(node)
}

struct RecentResultsTests {
  private let loop = EmbeddedEventLoop()
  private let results = RecentResults(limit: 1 << 20, sweepInterval: .seconds(10))

  @discardableResult
  private func store(_ row: Row<Node>, size: Int = 1) -> RecentResults.Key {
    let key = RecentResults.Key(variant: 0, of: row)
    results.store(row, key, size: size, on: loop)
    return key
  }

  @Test func `Keys differ by variant, rows and their order`() {
    let rows = [row("a"), row("a")]
    let keys = [rows, rows.reversed(), [rows[0]], [rows[1]], []].flatMap { rows in
      [0, 1].map { RecentResults.Key(variant: $0, of: rows) }
    }
    #expect(Set(keys).count == keys.count)
    #expect(RecentResults.Key(variant: 0, of: rows) == keys[0])
  }

  @Test func `A result stays while it is used, and is freed two sweeps later`() {
    weak var stored: Row<Node>?
    let key: RecentResults.Key
    do {
      let new = row("a")
      stored = new
      key = store(new)
    }
    for _ in 1...5 {
      loop.advanceTime(by: .seconds(10))
      #expect(results.find(key) != nil)
    }
    loop.advanceTime(by: .seconds(20))
    #expect(results.count == 0)
    #expect(stored == nil)
  }

  @Test func `Sweeps begin again after the last result has gone`() {
    for _ in 1...2 {
      store(row("a"))
      loop.advanceTime(by: .seconds(20))
      #expect(results.count == 0)
    }
  }

  @Test func `At the limit, results that are in use outlast the others`() {
    let rows = (0..<200).map { row("\($0)") }
    // The first eviction cannot tell them apart: all are new.
    for row in rows.prefix(20) { store(row, size: 60_000) }
    let hot = store(rows[20], size: 60_000)
    for row in rows.dropFirst(21) {
      #expect(results.find(hot) != nil)
      store(row, size: 60_000)
      #expect((12...17).contains(results.count))
    }
  }

  @Test func `A result beyond the limit evicts only its predecessor`() {
    let rows = [row("a"), row("b")]
    let keys = rows.map { store($0) }
    store(rows[0], size: 1 << 20)
    #expect(keys.map { results.find($0) != nil } == [false, true])
  }
}

struct RowPoolTests {
  private struct Named: CacheableElement {
    let row: Row<Node>

    func appendRows(to rows: inout [ObjectIdentifier]) { row.appendRows(to: &rows) }
    func sharingRows(_ pool: inout RowPool.Rows) -> Named { Named(row: pool.share(row) { $0.combine(row.value.node) }) }
  }

  private let loop = EmbeddedEventLoop()
  private let pool = RowPool()

  private func share(_ row: Row<Node>) -> Row<Node> { pool.share(Named(row: row), on: loop).row }

  @Test func `Only an equal row stands in for a received one`() {
    let first = share(row("a", address: "10.0.0.1"))
    #expect(share(row("a", address: "10.0.0.1")) === first)
    let moved = share(row("a", address: "10.0.0.2"))
    #expect(moved.value.address == "10.0.0.2")
    #expect(share(row("a", address: "10.0.0.2")) === moved)
  }

  @Test func `Rows leave the pool when nobody else holds them`() {
    let held = share(row("held"))
    _ = share(row("dropped"))
    loop.advanceTime(by: RowPool.sweepInterval)
    #expect(pool.count == 1)
    #expect(share(row("held")) === held)
  }
}
