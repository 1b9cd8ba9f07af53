import Basics
import Model
import Testing

@testable import ProconsulControlPlane

@Suite struct TypeProgressTests {
  @Test func oneChangedResourceIsAllThatIsLookedAt() {
    let names = (0..<500).map { "cluster-\($0)" }
    var request = DeltaDiscoveryRequest()
    request.subscribe = names
    var progress = TypeProgress()
    progress.want(Dictionary(uniqueKeysWithValues: names.map { ($0, "1") }))
    progress.subscribe(request, listsAll: false)
    #expect(progress.next(nonce: "1", removesLeftovers: true)?.resources.count == 500)
    progress.answered(isRefused: false)
    progress.want("2", of: "cluster-7")
    #expect(progress.open == ["cluster-7"])
    #expect(progress.next(nonce: "2", removesLeftovers: true)?.resources == ["cluster-7"])
    #expect(progress.open.isEmpty)
  }

  @Test(arguments: UInt64(1)...20)
  func theOpenNamesYieldWhatAScanOfAllNamesYields(_ seed: UInt64) {
    var random = SeededRandom(seed: seed)
    func some(_ names: [String] = ["a", "b", "c", "d"]) -> [String] { names.filter { _ in random.next() % 4 == 0 } }
    var progress = TypeProgress(isWithdrawn: true)
    var subscribed: Set<String> = []
    for step in 0..<300 {
      switch random.next() % 6 {
      case 0: progress.want(Dictionary(uniqueKeysWithValues: some().map { ($0, "\(random.next() % 2)") }))
      case 1:
        var request = DeltaDiscoveryRequest()
        request.unsubscribe = some(["a", "b", "c", "*"])
        request.subscribe = some(["a", "b", "d", "*"])
        request.initialVersions = StringMap(some(["c"]).map { (key: $0, value: "0") })
        subscribed = subscribed.subtracting(request.unsubscribe).union(request.subscribe)
        progress.subscribe(request, listsAll: false)
      case 2: _ = progress.next(nonce: "\(step)", removesLeftovers: random.next() % 2 == 0)
      case 3: progress.answered(isRefused: random.next() % 3 == 0)
      case 4: progress.retry()
      default: for name in some() { progress.forget(name) }
      }
      let covered = progress.wanted.filter { subscribed.contains("*") || subscribed.contains($0.key) }
      let hasChanges = covered.contains { progress.known[$0.key] != $0.value && progress.refused[$0.key] != $0.value }
      let leftovers = progress.known.filter { $0.value != TypeProgress.absent && progress.wanted[$0.key] == nil }
      let place: Comment = "seed \(seed), step \(step)"
      #expect(progress.hasChanges == hasChanges, place)
      #expect(progress.leftovers == leftovers.keys.sorted(), place)
      #expect(Set(progress.unsubscribed) == Set(progress.wanted.keys).subtracting(covered.keys), place)
    }
  }
}
