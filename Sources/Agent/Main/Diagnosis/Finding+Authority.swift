import Model
import ProconsulCA

extension Finding {
  /// What the leader knows about the CA of the mesh; nil if it works.
  init?(authority problem: CAProblem?, lacksRoot: Bool, leader: String) {
    let noRoot = "The service mesh has no root certificate, so no proxy gets a certificate."
    guard let problem else {
      guard lacksRoot else { return nil }
      let remedy = """
        The log of \(leader) says why. Check connect.ca_provider and connect.ca_config, and in a secondary datacenter \
        the WAN and acl.tokens.replication.
        """
      self.init("certificates", .critical, noRoot, remedy: remedy)
      return
    }
    let report = "\(leader) reports: \(problem.error.cause)."
    let remedy = problem.error.remedy.prefix(1).uppercased() + problem.error.remedy.dropFirst() + "."
    if !problem.stopsSigning {
      self.init("certificates", .warning, "The CA of the mesh still signs, but \(report)", remedy: remedy)
    } else if lacksRoot {
      self.init("certificates", .critical, "\(noRoot) \(report)", remedy: remedy)
    } else {
      self.init(
        "certificates", .critical,
        "The CA of the mesh cannot sign. \(report) Issued certificates work until they expire, but new proxies get none.",
        remedy: "\(remedy) Signing then resumes automatically.")
    }
  }
}
