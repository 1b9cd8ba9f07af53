import Model
import Testing

@testable import ProconsulCA

@Suite struct RootRetirementTests {
  private static func time(hour: Int64) -> Timestamp { Timestamp(unixSeconds: 1_800_000_000 + hour * 3600) }

  private static var active: CARoot {
    var root = CARoot()
    root.active = true
    return root
  }

  @Test func aRootRemembersWhenItWasFirstRetired() {
    let root = Self.active.retired(at: Self.time(hour: 1)).retired(at: Self.time(hour: 2))
    #expect(!root.active && root.rotatedOutAt == Self.time(hour: 1))
  }

  @Test(arguments: [(Int64(-1), true), (72, true), (143, true), (144, false)])
  func aRetiredRootIsKeptForTwoLifetimesOfALeaf(_ hour: Int64, _ isNeeded: Bool) {
    let root = Self.active.retired(at: Self.time(hour: 0))
    #expect(root.isNeeded(at: Self.time(hour: hour), leafLifetime: .hours(72)) == isNeeded)
  }

  @Test(arguments: [active, CARoot()]) func aRootThatWasNeverRetiredIsKept(_ root: CARoot) {
    #expect(root.isNeeded(at: Self.time(hour: 100_000), leafLifetime: .hours(1)))
  }
}
