import Testing

@testable import ProconsulEnrollment

@Suite struct AbsenceTrackerTests {
  private typealias Presence = AbsenceTracker.Observation.Presence

  /// Runs a round every second. All machines are alive in the first, and may be gone for 30 seconds.
  ///
  /// - Returns: the second in which the first machine is overdue; nil if it is not within two minutes.
  private func firstOverdue(
    count: Int = 1, canReturn: Bool = true, hasLiveClients: Bool = true, skipping skipped: Range<Int> = 0..<0,
    call: (second: Int, id: String)? = nil, _ presence: (Int) -> Presence
  ) -> Int? {
    let start = ContinuousClock.now
    var absences = AbsenceTracker()
    for second in 0...120 where !skipped.contains(second) {
      let now = start + .seconds(second)
      if let call, call.second == second { absences.noteCall(by: call.id, at: now) }
      let machines = (0..<count).map { number in
        AbsenceTracker.Observation(
          id: "\(number)", presence: second == 0 ? .alive : presence(second), forgetAfter: .seconds(30),
          canReturn: canReturn)
      }
      if absences.overdue(among: machines, hasLiveClients: hasLiveClients, at: now).contains("0") { return second }
    }
    return nil
  }

  @Test func onlyAnUninterruptedAbsenceCounts() {
    #expect(firstOverdue { _ in .alive } == nil)
    #expect(firstOverdue { _ in .missing } == 30)
    #expect(firstOverdue { _ in .left } == 3)
    #expect(firstOverdue { $0 == 20 ? .alive : .missing } == 50)
    #expect(firstOverdue(call: (20, "0")) { _ in .missing } == 50)
    #expect(firstOverdue(call: (20, "another")) { _ in .missing } == 30)
  }

  @Test func aNewOrSuspendedLeaderStartsAnewAndLetsAgentsReconnect() {
    #expect(firstOverdue(skipping: 0..<50) { _ in .missing } == 90)
    #expect(firstOverdue(skipping: 10..<50) { _ in .missing } == 90)
  }

  @Test func serversThatMayBeCutOffKeepTheMachinesThatCouldNotReturn() {
    #expect(firstOverdue(count: 2, canReturn: false, hasLiveClients: false) { _ in .missing } == nil)
    #expect(firstOverdue(count: 2, canReturn: false, hasLiveClients: false) { _ in .left } == 3)
    #expect(firstOverdue(count: 2, canReturn: false) { _ in .missing } == 30)
    #expect(firstOverdue(count: 2, hasLiveClients: false) { _ in .missing } == 30)
    #expect(firstOverdue(canReturn: false, hasLiveClients: false) { _ in .missing } == 30)
  }

  @Test func aPrunedMachineStaysOverdueUntilItIsSeen() {
    let start = ContinuousClock.now
    var absences = AbsenceTracker()
    let rounds: [Presence] = [.alive, .left, .missing, .alive, .missing]
    var overdue: [Bool] = []
    for (round, presence) in rounds.enumerated() {
      let machine = AbsenceTracker.Observation(id: "a", presence: presence, forgetAfter: .seconds(30), canReturn: true)
      overdue.append(!absences.overdue(among: [machine], hasLiveClients: true, at: start + .seconds(3 * round)).isEmpty)
    }
    #expect(overdue == [false, true, true, false, false])
  }
}
