import Model
import ProconsulOperator

// The provider of the mesh's CA, as the leader sees it.

extension Examination {
  /// Nil if the provider works.
  var authorityProblem: Finding? {
    guard let (agent, vitals) = measured.first(where: { !$0.vitals.authorityProblem.isEmpty }) else { return nil }
    let remedy = vitals.authorityRemedy.prefix(1).uppercased() + vitals.authorityRemedy.dropFirst() + "."
    guard vitals.authorityStopsSigning else {
      return Finding(
        "certificates", .warning,
        "The CA of the mesh still signs, but \(agent.name) reports: \(vitals.authorityProblem).",
        remedy: remedy)
    }
    if vitals.lacksMeshRoot {
      return Finding(
        "certificates", .critical,
        "The service mesh has no root certificate, so no proxy gets a certificate. \(agent.name) reports: "
          + "\(vitals.authorityProblem).", remedy: remedy)
    }
    return Finding(
      "certificates", .critical,
      "The CA of the mesh cannot sign. \(agent.name) reports: \(vitals.authorityProblem). Issued certificates work until "
        + "they expire, but new proxies get none.",
      remedy: "\(remedy) Signing then resumes automatically.")
  }
}
