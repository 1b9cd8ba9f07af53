import Model
import Testing

@testable import ProconsulFederation

@Suite struct ReplicatedObjectsTests {
  /// - Parameter text: names with their versions and optional indexes, such as `a1 b27`.
  private static func policies(_ text: String) -> ReplicatedObjects {
    var objects = ReplicatedObjects()
    objects.set(
      .policy,
      text.split(separator: " ").map {
        .init(String($0.prefix(1)), String($0.dropFirst().prefix(1)), index: UInt64($0.dropFirst(2)) ?? 0)
      })
    return objects
  }

  /// Each case has the primary and the secondary at the first comparison, and both at the second.
  @Test(
    arguments: [
      (["a1", "a1", "a1", "a1"], []),
      (["a2 b1", "a1 c1", "a2 b1", "a1 c1"], ["policy a", "policy b", "policy c"]),
      // A change that was on its way.
      (["a2", "a1", "a2", "a2"], []),
      // An object that changes all the time.
      (["a22", "a11", "a33", "a22"], []),
      // An object that was deleted and created again.
      (["a11", "", "a12", ""], []),
      // An object that was deleted before it arrived.
      (["a1", "", "", ""], []),
    ] as [([String], [String])])
  func onlyADifferenceThatLastsCounts(states: [String], behind: [String]) {
    let objects = states.map(Self.policies)
    let lasting = ReplicatedObjects.lasting(
      objects[0].differences(in: objects[1]), objects[2].differences(in: objects[3]))
    #expect(lasting.map(\.description) == behind)
  }

  @Test func aKindThatOneSideCouldNotReadIsNotCompared() {
    #expect(Self.policies("a1").differences(in: ReplicatedObjects()).isEmpty)
    #expect(ReplicatedObjects().differences(in: Self.policies("a1")).isEmpty)
  }

  @Test func intentionsDifferByTheirDecisionsAndNotByTheirIDs() {
    func objects(id: String, action: String) -> ReplicatedObjects {
      var intention = Intention()
      intention.id = id
      intention.sourceName = "web"
      intention.destinationName = "db"
      intention.action = action
      var objects = ReplicatedObjects()
      objects.set([intention])
      return objects
    }
    let primary = objects(id: "1", action: "deny")
    #expect(primary.differences(in: objects(id: "", action: "deny")).isEmpty)
    #expect(
      primary.differences(in: objects(id: "1", action: "allow")).keys.map(\.description) == ["intention web => db"])
  }
}
