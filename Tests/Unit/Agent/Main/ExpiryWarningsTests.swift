import Logging
import Testing

@testable import ProconsulAgent
@testable import ProconsulAgentConfiguration

@Suite struct ExpiryWarningsTests {
  private let day: Int64 = 86_400
  private var settings = RuntimeConfiguration.Telemetry.Certificates(
    isEnabled: true, criticalDays: 7, warningDays: 30, infoDays: 90, excludesRenewable: false)

  @Test(
    arguments: [(90, nil), (89, .info), (30, .info), (29, .warning), (6, .error), (-1, .error)]
      as [(Int64, Logger.Level?)])
  func `The level rises as the end comes nearer`(days: Int64, expected: Logger.Level?) {
    var warnings = ExpiryWarnings(settings)
    #expect(warnings.level(for: .agent, expiry: days * day, now: 0) == expected)
  }

  @Test func `A warning is repeated daily and an error hourly, and a new level is logged at once`() {
    var warnings = ExpiryWarnings(settings)
    let times = [0, 3600, day, day + 3601, day + 3700, day + 7201]
    let levels = times.map { warnings.level(for: .meshRoot, expiry: 8 * day + 3600, now: $0) }
    #expect(levels == [.warning, nil, .warning, .error, nil, .error])
  }

  @Test mutating func `Only the intermediate counts as renewable`() {
    settings.excludesRenewable = true
    var warnings = ExpiryWarnings(settings)
    #expect(warnings.level(for: .meshIntermediate, expiry: 0, now: 0) == nil)
    #expect(warnings.level(for: .meshRoot, expiry: 0, now: 0) == .error)
  }
}
