import Basics
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulServer
import ProconsulTelemetry
import Synchronization
import TransportSecurity

extension Agent {
  /// Carries out `telemetry.certificate`, whenever metrics are collected.
  ///
  /// - Parameter reportsLeaves: whether to keep a gauge for each service.
  func watchCertificates(with registry: MetricsRegistry, reportsLeaves: Bool) {
    let settings = configuration.telemetry.certificates
    guard settings.isEnabled else { return }
    let warnings = Mutex(ExpiryWarnings(settings))
    let logger = LogOutput.logger("agent.certificates")
    registry.addCollector { [weak self] registry in
      guard let self else { return }
      let now = WallClock.seconds
      for (certificate, expiry) in expiries {
        guard let level = warnings.withLock({ $0.level(for: certificate, expiry: expiry, now: now) }) else { continue }
        logger.log(
          level: level, "the \(certificate.rawValue) certificate \(expiry < now ? "has expired" : "expires soon")",
          metadata: ["expiry": "\(Timestamp(unixSeconds: expiry))", "remedy": "\(certificate.remedy)"])
      }
      guard reportsLeaves else { return }
      let services = leaves.conditions
      registry.setGauges("leaf-certs.cert_expiry", label: "service", services.mapValues { Int($0.expiry - now) })
      registry.setGauges(
        "leaf-certs.cert_renewal_failure", label: "service", services.mapValues { $0.renewalFails ? 1 : 0 })
    }
  }

  private var expiries: [ExpiryWarnings.Certificate: Int64] {
    var expiries: [ExpiryWarnings.Certificate: Int64] = [:]
    expiries[.agent] = security.fileCertificateExpiry.map { Int64($0) }
    expiries[.agentAuthority] = security.authorityExpiry.map { Int64($0) }
    if let (root, signing) = server?.authorityExpiry {
      expiries[.meshRoot] = root
      if signing != root { expiries[.meshIntermediate] = signing }
    }
    return expiries
  }
}
