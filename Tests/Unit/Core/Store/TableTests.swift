import Testing

@testable import ProconsulStore

@Suite struct KeyTests {
  @Test(arguments: [
    (Key.of("Web"), Key.of("wEB"), true),
    (.of("É"), .of("é"), true),
    (.of("a", "bc"), .of("ab", "c"), false),
    (.of("a\0b"), .of("a", "b"), false),
    (.of("é\0b"), .of("é", "b"), false),
    (.of("a", ""), .of("a"), false),
    (.exact("Web"), .exact("web"), false),
  ])
  func keysAreEqualOnlyIfAllPartsAre(_ a: Key, _ b: Key, _ areEqual: Bool) {
    #expect((a == b) == areEqual)
  }

  @Test(arguments: [(Key.of("web", "1"), true), (.of("web", ""), true), (.of("web"), false), (.of("web2", "1"), false)])
  func aClosedKeyIsAPrefixOnlyOfKeysWithFurtherParts(_ key: Key, _ isPrefix: Bool) {
    #expect(key.starts(with: Key.of("web", closed: true)) == isPrefix)
  }

  @Test func anAddressHasOneKeyInEveryNotation() throws {
    let short = try #require(Key.ofAddress("2001:db8::1"))
    #expect(Key.ofAddress("2001:DB8:0:0:0:0:0:1") == short)
    // The first four bytes of the other address.
    let four = try #require(Key.ofAddress("32.1.13.184"))
    #expect(!short.starts(with: four))
    #expect(Key.ofAddress("") == nil && Key.ofAddress("db.example") == nil)
  }
}

/// A row with a secondary index that has any number of keys.
final class Tagged: Sendable {
  static let table = TableKey<Tagged>(
    primary: { .exact($0.name) }, indexes: [.init { row in row.tags.map { .of($0, row.name) } }])

  let name: String
  let tags: [String]

  init(_ name: String, tags: [String] = []) {
    self.name = name
    self.tags = tags
  }
}

@Suite struct TableTests {
  private let owner = TransactionID.next()

  private func table(_ rows: Tagged...) -> Table<Tagged> {
    var table = Tables()[Tagged.table]
    for row in rows { table.put(row, owner: owner) }
    return table
  }

  private func indexed(_ table: Table<Tagged>, under tag: String, _ name: String) -> Tagged? {
    table.index(0).value(.of(tag, name))
  }

  @Test func replacingARowReplacesItInTheIndex() {
    var table = table(Tagged("web", tags: ["old", "kept"]))
    let new = Tagged("web", tags: ["kept", "new"])
    let old = table.put(new, owner: owner)
    #expect(old?.tags == ["old", "kept"])
    #expect(table.count == 1 && table.index(0).count == 2)
    #expect(indexed(table, under: "kept", "web") === new && indexed(table, under: "new", "web") === new)
  }

  @Test func removingARowRemovesItFromTheIndex() {
    var table = table(Tagged("web", tags: ["a", "b"]), Tagged("db", tags: ["a"]))
    let missing = table.remove(.exact("cache"), owner: owner)
    let removed = table.remove(.exact("web"), owner: owner)
    #expect(missing == nil && removed?.name == "web")
    #expect(table.index(0).values.map(\.name) == ["db"])
  }

  @Test func removingAPrefixRemovesItsRowsFromTheIndex() {
    var table = table(Tagged("app/1", tags: ["a"]), Tagged("app/2"), Tagged("apple", tags: ["a"]))
    let removed = table.remove(prefix: .exact("app/"), owner: owner)
    #expect(removed.values.map(\.name) == ["app/1", "app/2"])
    #expect(table.count == 1 && table.index(0).values.map(\.name) == ["apple"])
  }

  @Test func aCopyKeepsItsRowsWhenAnotherTransactionChangesTheTable() {
    let copy = table(Tagged("web", tags: ["a"]))
    var table = copy
    table.put(Tagged("web", tags: ["b"]), owner: TransactionID.next())
    #expect(copy[exact: "web"]?.tags == ["a"])
    #expect(indexed(copy, under: "a", "web") != nil && indexed(copy, under: "b", "web") == nil)
  }
}
