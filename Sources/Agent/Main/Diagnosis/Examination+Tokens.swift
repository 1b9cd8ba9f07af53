import Model
import ProconsulOperator

extension Examination {
  /// Reports agents whose own tokens are missing or lack permissions. Empty if there are none.
  var tokens: [Finding] {
    var findings: [Finding] = []
    let blocked = Set(measured.flatMap(\.vitals.blockedNodes))
    if !blocked.isEmpty {
      findings.append(
        Finding(
          "tokens", .warning, "ACLs block registrations of \(list(Array(blocked))), so the catalog is out of date.",
          remedy:
            """
            Look for "blocked by ACLs" in their logs. For a node, run `consul acl set-agent-token agent TOKEN`. For \
            a service or a check, put a token with service:write or node:write in its definition.
            """))
    }
    if let dnsProblem {
      findings.append(
        Finding(
          "tokens", .warning, "DNS at this agent finds no service, because \(dnsProblem).", remedy: DNSTokenCheck.remedy
        ))
    }
    return findings
  }
}
