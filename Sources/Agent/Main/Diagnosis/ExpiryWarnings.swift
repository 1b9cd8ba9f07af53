import Logging
import ProconsulAgentConfiguration

/// Decides when to log that a certificate expires soon. Times are seconds since 1970.
struct ExpiryWarnings {
  enum Certificate: String {
    case agent = "agent"
    case agentAuthority = "agent CA"
    case meshRoot = "mesh root"
    case meshIntermediate = "mesh intermediate"

    var remedy: String {
      switch self {
      case .agent: "replace its files and run `consul reload`"
      case .agentAuthority: "add a new CA to the ca_file of every agent, and then replace their certificates"
      case .meshRoot: "rotate it with `consul connect ca set-config`"
      case .meshIntermediate:
        "the leader renews it after half its lifetime; if that is overdue, run `consul operator diagnose`"
      }
    }
  }

  private static let hour: Int64 = 3600
  private static let day = 24 * hour

  private let settings: RuntimeConfiguration.Telemetry.Certificates
  private var last: [Certificate: (level: Logger.Level, time: Int64)] = [:]

  init(_ settings: RuntimeConfiguration.Telemetry.Certificates) { self.settings = settings }

  /// The level at which to log the certificate now; nil if there is nothing new to say.
  mutating func level(for certificate: Certificate, expiry: Int64, now: Int64) -> Logger.Level? {
    if certificate == .meshIntermediate, settings.excludesRenewable { return nil }
    let days = (expiry - now) / Self.day
    let thresholds: [(days: Int, level: Logger.Level)] = [
      (settings.criticalDays, .error), (settings.warningDays, .warning), (settings.infoDays, .info),
    ]
    guard let level = thresholds.first(where: { days < $0.days })?.level else { return nil }
    let pause = level == .error ? Self.hour : Self.day
    if let last = last[certificate], last.level == level, now - last.time < pause { return nil }
    last[certificate] = (level, now)
    return level
  }
}
