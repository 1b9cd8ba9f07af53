import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Keys, names and tags of Latin-1 clients and old snapshots.
@Suite struct ForeignKeyTests {
  let catalog = Catalog()

  /// Latin-1 text.
  private static func latin(_ text: String) -> String {
    String(wire: text.unicodeScalars.map { UInt8($0.value & 0xFF) })
  }

  private func keys(_ prefix: String, _ separator: String = "") -> [[UInt8]] {
    catalog.state.kvKeys(prefix: prefix, separator: separator).value.map(\.wireBytes)
  }

  init() {
    catalog.register("n")
    for key in [Self.latin("café/a"), Self.latin("cafè/a"), Self.latin("cafè/b"), "café/a", "cafe\u{301}/a"] {
      catalog.kv(.set, key, key)
    }
  }

  @Test func theyLieInTheOrderOfTheirBytesAndApart() {
    let c = Array("caf".utf8)
    #expect(
      keys("") == [
        Array("cafe\u{301}/a".utf8), Array("caf\u{E9}/a".utf8), c + [0xE8, 0x2F, 0x61], c + [0xE8, 0x2F, 0x62],
        c + [0xE9, 0x2F, 0x61],
      ])
    #expect(
      keys("", "/") == [Array("cafe\u{301}/".utf8), Array("caf\u{E9}/".utf8), c + [0xE8, 0x2F], c + [0xE9, 0x2F]])
    // A prefix and a separator may end within a character.
    #expect(keys(String(wire: c + [0xC3])) == [Array("caf\u{E9}/a".utf8)])
    #expect(keys("caf", String(wire: [0xC3])).contains(c + [0xC3]))
  }

  @Test func eachIsReadWatchedAndDeletedAlone() {
    nonisolated(unsafe) var wakes = 0  // Woken on this thread.
    for key in [Self.latin("café/a"), "café/a"] {
      #expect(catalog.store.register([.key(key)], seen: catalog.state) { _ in wakes += 1 } != nil)
    }
    catalog.kv(.delete, Self.latin("café/a"))
    #expect(wakes == 1)
    #expect(catalog.state.kvEntry(Self.latin("café/a")).value == nil)
    #expect(catalog.state.kvEntry("café/a").value != nil)
    catalog.kv(.deleteTree, String(wire: Array("caf".utf8) + [0xC3]))
    #expect(wakes == 2 && keys("").count == 3)
    catalog.kv(.deleteTree, Self.latin("cafè"))
    #expect(keys("") == [Array("cafe\u{301}/a".utf8)])
  }

  @Test func sessionsFreeAndDeleteThem() {
    catalog.session("s", behavior: SessionBehavior.delete, lockDelay: .seconds(1))
    #expect(catalog.kv(.lock, Self.latin("é"), "x", session: "s") == .bool(true))
    catalog.endSession("s")
    #expect(catalog.state.kvEntry(Self.latin("é")).value == nil && keys("").count == 5)
  }

  @Test func everyTextSurvivesASnapshot() throws {
    let tag = Self.latin("größe")
    catalog.register(
      Self.latin("noeud-é"), meta: [Self.latin("clé"): Self.latin("é")], service: service(Self.latin("é"), tags: [tag]))
    catalog.register(Self.latin("noeud-è"))
    catalog.kv(.delete, Self.latin("cafè/b"))
    let written = try stream(of: catalog.state)
    let copy = try restored(written).current
    #expect(try stream(of: copy) == written)
    #expect(copy.kvKeys(prefix: "", separator: "").value.map(\.wireBytes) == keys(""))
    #expect(copy.nodes().value.count == 3)
    #expect(copy.serviceNodes(Self.latin("é")).value.first?.service.value.tags == [tag])
    // Latin-1 bytes as they stand in archives of Consul.
    #expect(
      written.indices.contains { written[$0...].starts(with: Array("gr".utf8) + [0xF6, 0xDF] + Array("e".utf8)) })
  }

  /// The keys in a snapshot of Consul 1.8.7, to which `PUT /v1/kv/latin%E7` had gone.
  private static let recorded = """
    galMYXN0SW5kZXgcAoerQ3JlYXRlSW5kZXgPpUZsYWdzAKNLZXmnbGF0aW7DqalMb2NrSW5kZXgAq01vZGlmeUluZGV4D6dTZXNzaW9uoKVWYWx1
    ZaV0aHJlZQKHq0NyZWF0ZUluZGV4EKVGbGFncwCjS2V5pmxhdGlu56lMb2NrSW5kZXgAq01vZGlmeUluZGV4EKdTZXNzaW9uoKVWYWx1ZaF4Aoer
    Q3JlYXRlSW5kZXgOpUZsYWdzAKNLZXmobGF0aW7oL3ipTG9ja0luZGV4AKtNb2RpZnlJbmRleA6nU2Vzc2lvbqClVmFsdWWjdHdv
    """

  @Test func snapshotsOfTheReferenceAreRestoredWithThem() throws {
    let recorded = try Base64.decode(Self.recorded.filter { $0 != "\n" }).get()
    let state = try restored(recorded).current
    let latin = Array("latin".utf8)
    #expect(
      state.kvKeys(prefix: "", separator: "").value.map(\.wireBytes)
        == [latin + [0xC3, 0xA9], latin + [0xE7], latin + [0xE8, 0x2F, 0x78]])
    #expect(state.kvEntry(String(wire: latin + [0xE8, 0x2F, 0x78])).value?.value.value.bytes == Array("two".utf8))
  }
}
