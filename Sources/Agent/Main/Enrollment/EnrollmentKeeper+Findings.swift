import Basics
import Model
import ProconsulCA
import ProconsulCertificates
import ProconsulEnrollment
import ProconsulServer
import ProconsulTelemetry
import Synchronization

// What `diagnose` and the metrics say about this machine's credentials.

extension EnrollmentKeeper {
  private var outdatedSettings: Finding? {
    guard let initial = initialSettings, let present = credentials?.grant?.settings,
      initial.acl?.enabled != present.acl?.enabled || initial.acl?.defaultPolicy != present.acl?.defaultPolicy
        || initial.hasTenancy != present.hasTenancy
    else { return nil }
    return Finding(
      "enrollment", .warning,
      "The servers have changed their ACL or tenancy settings since \(agent.nodeName) started.",
      remedy: "Restart all client agents. Until then, they protect their own endpoints with the previous settings.")
  }

  /// The problem, unless it only lists the servers that have not responded. That passes soon after they return.
  private var lastingProblem: String? { problem.flatMap { $0 is GrantRequest.Unanswered ? nil : "\($0)" } }

  func report() {
    // A server's findings reach `diagnose` anyway.
    let failure = lastingProblem ?? (agent.isServer ? nil : agent.enrollment.storageProblem)
    agent.findings.credentialsFailure.withLock { $0 = failure }
    guard let certificate = agent.installer.certificate else { return }
    let lifetime = Double(max(certificate.agentLifetime.components.seconds, 1))
    let used = 1 - Double(certificate.notAfter - WallClock.seconds) / lifetime
    MetricsRegistry.shared.gauge("enrollment.certificate.used").set(max(used, 0))
    var findings = [stalledChange, outdatedSettings].compactMap(\.self)
    if let problem {
      let expiry = Timestamp(unixSeconds: certificate.notAfter)
      findings.append(
        Finding(
          "enrollment", used > 0.9 ? .critical : .warning,
          "\(agent.nodeName) cannot update its credentials: \(problem). Its certificate \(used < 1 ? "expires" : "expired") at \(expiry).",
          remedy:
            """
            The agent keeps trying, and needs to reach at least one server at ports.server. If the servers are down, \
            leave this agent as it is. Only if running servers report that they do not know the machine, delete \
            enrollment.json in its data directory, and start it with a new join token.
            """))
    }
    if findings.isEmpty { findings = [Finding("enrollment", .passing, "Certificates renew themselves.")] }
    agent.findings.set(findings, for: "enrollment")
  }
}
