import Model
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes
@testable import ProconsulSubjects

@Suite("Bodies that are encoded once")
struct BodyCacheTests {
  private let resources = LoopResources(loop: EmbeddedEventLoop())

  private func row(_ name: String) -> Row<Node> {
    var node = Node()
    node.node = name
    return Row(node)
  }

  /// The encoded body, and whether it was encoded for this call.
  private func encoded(
    _ rows: [Row<Node>], _ view: BodyFormat.View = .records, pretty: Bool = false, gzip: Bool = false
  ) -> (text: String, isNew: Bool) {
    let written = Written()
    let body = body(BodyFormat(view: view, isPretty: pretty, acceptsGzip: gzip), rows, written)
    return (String(buffer: body?.bytes ?? ByteBuffer()), written.count > 0)
  }

  /// Counts the elements that are encoded.
  private final class Written {
    var count = 0
  }

  private func body(_ format: BodyFormat, _ rows: [Row<Node>], _ written: Written) -> BodyCache.Body? {
    let key = BodyCache.Key(format, rows)
    let list = ListEncoder(rows) { writer, row in
      written.count += 1
      writer.string(row.value.node)
    }
    return resources.cached(key) ?? resources.body(key, rows, list) { _ in }
  }

  @Test func theSameRowsAreEncodedOnce() {
    let rows = [row("a"), row("b")]
    #expect(encoded(rows) == ("[\"a\",\"b\"]", true))
    #expect(encoded(rows) == ("[\"a\",\"b\"]", false))
  }

  @Test func aChangedRowMakesAnotherBody() {
    var rows = [row("a"), row("b")]
    _ = encoded(rows)
    rows[1] = row("c")
    #expect(encoded(rows) == ("[\"a\",\"c\"]", true))
    #expect(encoded([rows[1], rows[0]]) == ("[\"c\",\"a\"]", true))
    #expect(encoded([rows[0]]) == ("[\"a\"]", true))
  }

  @Test func anEqualRowThatIsAnotherObjectMakesAnotherBody() {
    _ = encoded([row("a")])
    #expect(encoded([row("a")]) == ("[\"a\"]", true))
  }

  @Test func viewsAndFormatsHaveTheirOwnEntries() {
    let rows = [row("a")]
    _ = encoded(rows)
    #expect(encoded(rows, .catalog).isNew)
    #expect(encoded(rows, pretty: true) == ("[\n    \"a\"\n]\n", true))
    #expect(encoded(rows).isNew == false)
  }

  @Test func compressedBodiesAreCachedCompressed() throws {
    let rows = (0..<400).map { row("node-\($0)") }
    let format = BodyFormat(view: .records, isPretty: false, acceptsGzip: true)
    let written = Written()
    let first = try #require(body(format, rows, written))
    #expect(first.isCompressed)
    #expect(body(format, rows, written)?.bytes == first.bytes)
    #expect(written.count == rows.count)
  }

  @Test func anUnusedBodyIsDroppedAfterTwoGenerations() {
    let rows = [row("a")]
    var cache = BodyCache(limit: 1 << 20, largest: 1 << 18)
    let key = BodyCache.Key(BodyFormat(view: .records, isPretty: false, acceptsGzip: false), rows)
    cache.store(BodyCache.Body(bytes: ByteBuffer(string: "x"), isCompressed: false), key, rows)
    cache.age()
    #expect(cache.find(key) != nil, "used, and so kept for two more generations")
    cache.age()
    cache.age()
    #expect(cache.find(key) == nil)
    #expect(cache.isEmpty)
  }

  @Test func rowsOfDroppedBodiesAreFreed() {
    var cache = BodyCache(limit: 1 << 20, largest: 1 << 18)
    weak var freed: Row<Node>?
    do {
      let rows = [row("a")]
      freed = rows[0]
      let key = BodyCache.Key(BodyFormat(view: .records, isPretty: false, acceptsGzip: false), rows)
      cache.store(BodyCache.Body(bytes: ByteBuffer(), isCompressed: false), key, rows)
    }
    #expect(freed != nil)
    cache.age()
    cache.age()
    #expect(freed == nil)
  }

  @Test func theCacheStaysWithinItsLimit() {
    var cache = BodyCache(limit: 1 << 20, largest: 1 << 19)
    let format = BodyFormat(view: .records, isPretty: false, acceptsGzip: false)
    // A row that was freed could pass its identity on to the next one.
    var held: [Row<Node>] = []
    func store(_ rows: [Row<Node>], size: Int) -> BodyCache.Key {
      held += rows
      let key = BodyCache.Key(format, rows)
      cache.store(BodyCache.Body(bytes: ByteBuffer(repeating: 0, count: size), isCompressed: false), key, rows)
      return key
    }
    let keys = (0..<100).map { store([row("\($0)")], size: (1 << 16) - 100) }
    #expect(cache.find(keys[99]) != nil)
    #expect((8...16).contains(keys.filter { cache.find($0) != nil }.count))
    let large = store([row("large")], size: (1 << 19) - 100)
    #expect(cache.find(large) != nil)
    #expect(keys.filter { cache.find($0) != nil }.count <= 8)
    #expect(cache.find(store([row("too large")], size: 1 << 19)) == nil)
  }
}
