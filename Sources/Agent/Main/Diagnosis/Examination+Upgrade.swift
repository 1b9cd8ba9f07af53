import Model
import ProconsulKernel
import ProconsulOperator
import ProconsulServer

extension Examination {
  /// In seconds. The leader looks at the time once a second, and then saves a snapshot.
  private static let raiseTimeMax: Int64 = 10

  /// Where an upgrade stands. Empty if no server announces a format, as in development mode.
  var upgradeFindings: [Finding] {
    let progress = FormatProgress(members.compactMap { ServerMember($0) })
    guard let format = progress.format else { return [] }
    let ours = progress.servers.filter { $0.software.own != nil }
    let outdated = ours.filter { $0.software.format < format }
    if !outdated.isEmpty {
      return [
        Finding(
          "upgrade", .critical, "The data format is \(format), but \(outdated.releases), which cannot use it.",
          remedy: "Install the release of the other servers there, or stop those servers.")
      ]
    }
    let tooOld = ours.filter { !$0.software.isOursAndRecent }
    if !tooOld.isEmpty {
      return [
        Finding(
          "upgrade", .critical,
          "A rolling upgrade starts from \(ReleaseNumber.oldestPeerName), but \(tooOld.releases).",
          remedy: "Install \(ReleaseNumber.oldestPeerName) on all agents first. The data format has not changed yet.")
      ]
    }
    if let lost = progress.servers.compactMap(\.formatClaim?.lost).max(), lost > format {
      return [
        Finding(
          "upgrade", .warning,
          "The data format is \(format) again, as after a restore by Consul. The previous release still refuses the "
            + "directories that had format \(lost).",
          remedy: "Once no server runs Consul, run `consul operator upgrade finish`.")
      ]
    }
    let target = progress.target
    guard format < target else {
      return [Finding("upgrade", .passing, "The data format is \(format), and no upgrade is under way.")]
    }
    let rise = "the data format (\(format) to \(target))"
    let behind = progress.servers(below: target)
    guard behind.isEmpty, let due = progress.due else {
      let text =
        "You can still go back to the previous release. The leader raises \(rise) once all servers have run the new release for a day."
      return [Finding("upgrade", .passing, text + (behind.isEmpty ? "" : " So far, \(behind.releases)."))]
    }
    let time = Timestamp(unixSeconds: due)
    let down = progress.servers.filter { $0.status != .alive }.map(\.name)
    let wait = down.isEmpty ? nil : "It waits until you start or remove \(list(down))."
    guard now < Timestamp(unixSeconds: due + Self.raiseTimeMax) else {
      let remedy = wait ?? "Run `consul operator upgrade finish`, which raises it or says what prevents that."
      return [Finding("upgrade", .warning, "The leader should have raised \(rise) at \(time).", remedy: remedy)]
    }
    let text =
      "All servers run the new release. You can go back to the previous one until \(time), when the leader raises \(rise). "
    return [Finding("upgrade", .passing, text + (wait ?? "`consul operator upgrade finish` raises it now."))]
  }
}
