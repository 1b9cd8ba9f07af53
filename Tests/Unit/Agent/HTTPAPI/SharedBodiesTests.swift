import Model
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes

@Suite("Bodies that are encoded once")
struct SharedBodiesTests {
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
    return (String(decoding: body?.content ?? [], as: UTF8.self), written.count > 0)
  }

  /// Counts the elements that are encoded.
  private final class Written {
    var count = 0
  }

  private func body(_ format: BodyFormat, _ rows: [Row<Node>], _ written: Written) -> EncodedBody? {
    let key = format.key(of: rows)
    let list = ListEncoder(rows) { writer, row in
      written.count += 1
      writer.string(row.value.node)
    }
    return resources.sharedBodies.findShort(key) ?? resources.body(key, format, rows, list) { _ in }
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
    #expect(body(format, rows, written)?.content == first.content)
    #expect(written.count == rows.count)
  }
}

extension EncodedBody {
  var content: [UInt8] {
    switch bytes {
    case .short(let bytes): bytes
    case .long(let bytes): Array(bytes.readableBytesView)
    }
  }
}
