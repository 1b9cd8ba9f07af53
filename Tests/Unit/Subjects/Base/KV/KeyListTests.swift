import Basics
import Model
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Lists of keys that are walked when they are shown.
@Suite struct KeyListTests {
  let catalog = Catalog()

  /// Counts how many keys were looked at.
  private final class Looks: Sendable {
    let count = Atomic(0)

    func visibility(_ allows: @escaping @Sendable (String) -> Bool, _ allowsAll: @escaping @Sendable (String) -> Bool?)
      -> KeyVisibility
    {
      KeyVisibility(
        allows: { [self] in
          count.add(1, ordering: .relaxed)
          return allows($0)
        }, allowsAll: allowsAll)
    }
  }

  private func fill(_ folders: [String], keys: Int) {
    for folder in folders { for number in 0..<keys { catalog.kv(.set, "\(folder)/\(number)", "x") } }
  }

  @Test func whatLiesBelowACutNameIsNotLookedAt() {
    fill(["a", "b", "c"], keys: 200)
    let looks = Looks()
    let visibility = looks.visibility({ _ in true }, { _ in nil })
    #expect(
      Array(catalog.state.kvKeys(prefix: "", separator: "/", visibility: visibility).value) == ["a/", "b/", "c/"])
    #expect(looks.count.load(ordering: .relaxed) == 3)
  }

  @Test func foldersThatAreHiddenOrShownAsAWholeAreNotLookedInto() {
    fill(["hidden", "mixed", "open"], keys: 200)
    let allowsAll: @Sendable (String) -> Bool? = { prefix in
      ["hidden/": false, "open/": true][prefix]
    }
    let looks = Looks()
    let visibility = looks.visibility({ $0.hasPrefix("open/") || $0 == "mixed/7" }, allowsAll)
    let entries = catalog.state.kvEntries(prefix: "", visibility: visibility).value.map(\.value.key)
    #expect(entries.count == 201 && entries.first == "mixed/7")
    #expect(looks.count.load(ordering: .relaxed) == 1 + 200 + 200)
    let whole = Looks()
    #expect(!catalog.state.hidesKeys(prefix: "open", from: whole.visibility({ $0.hasPrefix("open/") }, allowsAll)))
    #expect(whole.count.load(ordering: .relaxed) == 1)
  }

  @Test(arguments: 1...10) func listsShowWhatLookingAtEveryKeyWould(seed: Int) {
    var generator = SeededRandom(seed: UInt64(seed))
    let parts = ["a", "b", "/", "/", "ab", "\u{10FFFF}", "é"]
    func text(_ length: Int) -> String {
      (0..<length).map { _ in parts.randomElement(using: &generator) ?? "" }.joined()
    }
    var keys: [String] = []
    for _ in 0..<300 {
      let key = text(Int.random(in: 1...6, using: &generator))
      catalog.kv(.set, key, "x")
      keys.append(key)
    }
    keys = Set(keys).sorted { $0.wireBytes.lexicographicallyPrecedes($1.wireBytes) }
    for _ in 0..<50 {
      let (prefix, separator) = (
        text(Int.random(in: 0...2, using: &generator)), ["", "/", "ab", "b/"].randomElement(using: &generator) ?? ""
      )
      let hidden = text(Int.random(in: 1...2, using: &generator))
      let allows: @Sendable (String) -> Bool = { !$0.wireBytes.starts(with: hidden.wireBytes) }
      let visibility = KeyVisibility(
        allows: allows,
        allowsAll: { folder in
          if folder.wireBytes.starts(with: hidden.wireBytes) { return false }
          return hidden.wireBytes.starts(with: folder.wireBytes) ? nil : true
        })
      let below = keys.filter { $0.wireBytes.starts(with: prefix.wireBytes) }
      #expect(catalog.state.hidesKeys(prefix: prefix, from: visibility) == !below.allSatisfy(allows), "seed \(seed)")
      #expect(
        catalog.state.kvEntries(prefix: prefix, visibility: visibility).value.map(\.value.key) == below.filter(allows),
        "seed \(seed)")
      for (visibility, shown) in [(nil, below), (visibility, below.filter(allows))] {
        #expect(
          Array(catalog.state.kvKeys(prefix: prefix, separator: separator, visibility: visibility).value)
            == cut(shown, behind: prefix.wireBytes.count, separator.wireBytes),
          "seed \(seed) \(prefix) \(separator)")
      }
    }
  }

  private func cut(_ keys: [String], behind start: Int, _ separator: [UInt8]) -> [String] {
    var names: [String] = []
    for key in keys {
      let bytes = key.wireBytes
      var name = key
      if !separator.isEmpty,
        let place = (start...bytes.count).first(where: { bytes[$0...].starts(with: separator) })
      {
        name = String(wire: bytes[..<(place + separator.count)])
      }
      if names.last != name { names.append(name) }
    }
    return names
  }

  @Test func aListShowsTheVersionThatItWasAskedOf() {
    fill(["a"], keys: 3)
    let list = catalog.state.kvEntries(prefix: "a/").value
    catalog.kv(.deleteTree, "a/")
    #expect(list.map(\.value.key) == ["a/0", "a/1", "a/2"] && !list.isEmpty)
    #expect(catalog.state.kvEntries(prefix: "a/").value.isEmpty)
  }
}
