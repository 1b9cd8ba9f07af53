import Testing

@testable import ProconsulKernel
@testable import ProconsulStore

struct OverloadTests {
  private func overloaded() -> FairShare {
    var share = FairShare(delayMax: 100)
    for _ in 1...3 { share.roundEnded(lateBy: 101) }
    return share
  }

  @Test(arguments: [
    ([9000], false), ([200, 200, 0, 200], false), ([200, 200, 200], true), ([200, 200, 200, 50], false),
  ])
  func `Only lasting delay is overload`(delays: [UInt64], expected: Bool) {
    var share = FairShare(delayMax: 100)
    for delay in delays { share.roundEnded(lateBy: delay) }
    #expect(share.isOverloaded == expected)
  }

  @Test func `A flood is refused while modest callers are served`() {
    var share = overloaded()
    var served = [0, 0]
    for _ in 1...50 {
      for (caller, cost) in [(0, UInt64(20)), (1, 1)] where share.admits(caller) {
        share.charge(caller, cost)
        served[caller] += 1
      }
    }
    #expect(served == [5, 50])
    share.roundEnded(lateBy: 95)
    #expect(share.isOverloaded && share.admits(0))
  }

  @Test func `Very many modest callers get a bounded round`() {
    var share = overloaded()
    let served = (1...1000).count { caller in
      defer { if share.admits(caller) { share.charge(caller, 10) } }
      return share.admits(caller)
    }
    #expect(served == 21)
  }

  @Test func `One huge request does not shut out the others`() {
    var share = overloaded()
    share.charge(0, 5000)
    #expect(share.admits(1) && !share.admits(0))
  }

  /// Each tick, `offered` writes arrive and the disk finishes ten.
  @Test(arguments: [5, 10, 20, 100]) func `Writes wait no longer than the limit, and the disk stays busy`(offered: Int)
  {
    var window = WriteWindow(delayMax: 100)
    var queue = ArraySlice<(place: Int, start: Int)>()
    var (refused, done, longest) = (0, 0, 0)
    for tick in 0..<5000 {
      for _ in 0..<offered {
        if let place = window.admit() { queue.append((place, tick)) } else { refused += 1 }
      }
      for _ in 0..<10 {
        guard let write = queue.popFirst() else { break }
        window.finished(place: write.place, after: UInt64(tick + 1 - write.start))
        done += 1
        if tick > 2500 { longest = max(longest, tick + 1 - write.start) }
      }
    }
    #expect(done == 5000 * min(offered, 10) && longest <= 110)
    #expect((refused > 0) == (offered > 10))
  }

  @Test func `A stall is forgotten once nothing waits`() {
    var window = WriteWindow(delayMax: 100)
    _ = (window.admit(), window.admit())
    window.finished(place: 1, after: 9000)
    #expect(window.size == 256)
    window.finished(place: 2, after: 9000)
    #expect(window.size == 65_536)
  }
}
