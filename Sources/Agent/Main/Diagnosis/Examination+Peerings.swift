import Model
import ProconsulPeering

// Cluster peerings, as the leader sees them.

extension Examination {
  var peeringFindings: [Finding] {
    if peerings.isEmpty { return [] }
    return report("peerings", peerings.compactMap(problem), otherwise: "Active: \(list(peerings.map(title))).")
  }

  private func title(_ peering: Peering) -> String {
    Scope(partition: peering.partition).isDefault ? peering.name : "\(peering.name) of partition \(peering.partition)"
  }

  private func problem(of peering: Peering) -> Finding? {
    let name = title(peering)
    let flags = "-name \(peering.name)" + (name == peering.name ? "" : " -partition \(peering.partition)")
    let reason = peering.streamStatus?.problem ?? ""
    let renew =
      "Generate a token in the accepting cluster, and use it with `consul peering establish` in the dialing one."
    let stale = "Imported services keep their last known state."
    switch peering.state {
    case .active where reason.isEmpty, .deleting: return nil
    case .active:
      return Finding(
        "peerings", .warning, "The stream with \(name) is open, but \(reason).",
        remedy: "Correct the problem in the exporting cluster. Everything else is still exchanged.")
    case .terminated:
      return Finding(
        "peerings", .warning, "\(name) has deleted the peering.",
        remedy: "Remove it with `consul peering delete \(flags)`. You can only create the peering again after that.")
    case .pending where peering.peerRoots.isEmpty && !peering.isDialer:
      return Finding(
        "peerings", .warning, "\(name) has not used its token yet.",
        remedy:
          "Run `consul peering establish` on the peer, or remove the peering with `consul peering delete \(flags)`.")
    case .pending where peering.isDialer:
      return Finding("peerings", .warning, "The attempt to establish the peering with \(name) failed.", remedy: renew)
    case _ where !peering.isDialer:
      return Finding(
        "peerings", .critical, "\(name) is not connected\(reason.isEmpty ? "" : ": \(reason)"). \(stale)",
        remedy: """
          The peer is the dialing side, so run the diagnosis there. Its servers need to reach ports.grpc_tls on this \
          cluster's servers.
          """)
    case .failing:
      return Finding(
        "peerings", .critical, "The stream to \(name) is down: \(reason). \(stale)",
        remedy: peering.streamStatus?.needsNewToken == true
          ? "The clusters no longer recognize each other. \(renew)"
          : "Check that its servers run and have a leader, and that these servers reach their gRPC TLS port.")
    default:
      return Finding(
        "peerings", .warning, "The stream to \(name) is being opened.", remedy: "Diagnose again in a few seconds.")
    }
  }
}
