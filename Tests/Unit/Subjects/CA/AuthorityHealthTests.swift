import Testing

@testable import ProconsulCA

@Suite struct AuthorityHealthTests {
  private static func error(_ kind: CAProviderError.Kind) -> CAProviderError {
    CAProviderError(kind, "cause", remedy: "remedy")
  }

  @Test func anOutageStopsRequestsUntilACheckPasses() {
    var health = AuthorityHealth()
    let checksSoon = health.failedToSign(Self.error(.unavailable), now: 0)
    #expect(checksSoon && health.outage != nil)
    let problem = CAProblem(Self.error(.unavailable), stopsSigning: true)
    let pauses = (0..<5).map { _ in health.check(found: problem, hasFailed: true, now: 0) }
    #expect(pauses == [1, 2, 4, 5, 5].map { Duration.seconds($0) } && health.outage != nil)
    let pause = health.check(found: nil, hasFailed: false, now: 0)
    #expect(pause == AuthorityHealth.interval && health.problem == nil)
  }

  @Test func aDenialIsReportedUntilSomethingIsSigned() {
    var health = AuthorityHealth()
    _ = health.failedToSign(Self.error(.denied), now: 0)
    _ = health.check(found: nil, hasFailed: false, now: 1)
    #expect(health.problem?.stopsSigning == true && health.outage == nil)
    health.signed()
    #expect(health.problem == nil)
  }

  @Test(arguments: [CAProviderError.Kind.other, .throttled])
  func oneRefusedRequestRaisesNoAlarm(kind: CAProviderError.Kind) {
    var health = AuthorityHealth()
    _ = health.failedToSign(Self.error(kind), now: 0)
    #expect(health.problem == nil)
  }
}
