import Model
import ProconsulServer

import struct ProconsulKernel.ReleaseNumber
import struct ProconsulKernel.ServerSoftware

/// What gossip tells about the members of a datacenter.
enum MemberRules {
  /// The releases of Consul that this one is known to share a datacenter with, up to but without the upper bound.
  private static let knownReleases = ReleaseNumber(1, 8)..<ReleaseNumber(2, 2)

  static let noLeader = Finding(
    .critical, .members, "The datacenter has no leader.", remedy: "Restore the quorum before you replace any server.")

  static func findings(_ members: [ClusterMember], raftPeers: Int) -> [Finding] {
    let present = members.filter { $0.status != .left }
    let servers = present.filter { !$0.isClient }
    let isMigrated = servers.count == raftPeers && servers.allSatisfy { $0.software?.own != nil }
    return present.flatMap(findings(member:)) + servers.flatMap(findings(server:))
      + (isMigrated ? [] : findings(raftPeers: raftPeers))
  }

  private static func findings(raftPeers: Int) -> [Finding] {
    switch raftPeers {
    case 1:
      [
        Finding(
          .warning, .members, "There is a single server, so its replacement has no peer to get the state from.",
          remedy: "Migrate it with a snapshot, which takes a short downtime, or add two servers first.")
      ]
    case 2:
      [
        Finding(
          .critical, .members, "There are two servers, so there is no quorum while one of them is replaced.",
          remedy: "Add a third server.")
      ]
    default: []
    }
  }

  private static func findings(member: ClusterMember) -> [Finding] {
    var findings: [Finding] = []
    func add(_ status: Finding.Status, _ text: String, remedy: String) {
      findings.append(Finding(status, .members, text, remedy: remedy, item: member.name))
    }
    if member.tags["build"]?.contains("+ent") == true { findings.append(EditionRules.enterprise(item: member.name)) }
    if let release = member.software?.consul, !knownReleases.contains(release) {
      let isOlder = release < knownReleases.lowerBound
      add(
        .warning, "Consul \(release) is \(isOlder ? "older" : "newer") than the releases that Proconsul knows.",
        remedy: isOlder ? "Upgrade Consul to 1.8 or later first." : "Use a newer Proconsul, or rehearse on a copy.")
    }
    if member.tags["segment"]?.isEmpty == false {
      add(.critical, "Network segments are not supported.", remedy: "Move these agents to the default segment.")
    }
    if member.isClient, member.status == .failed {
      add(
        .warning, "Some client agents have failed, so they will not be migrated with the others.",
        remedy: "Start them, or remove them with \"consul force-leave\".")
    }
    return findings
  }

  private static func findings(server member: ClusterMember) -> [Finding] {
    var findings: [Finding] = []
    func add(_ status: Finding.Status, _ text: String, remedy: String) {
      findings.append(Finding(status, .members, text, remedy: remedy, item: member.name))
    }
    guard let server = ServerMember(member) else {
      add(.critical, "Proconsul cannot read the gossip tags of a server.", remedy: "Upgrade it to a release of Consul.")
      return findings
    }
    if server.status != .alive {
      add(
        .critical, "A server is not alive, so stopping another one may lose the quorum.",
        remedy: "Start it, or remove it with \"consul force-leave\".")
    }
    if server.raftVersion != 3 {
      add(
        .critical, "A server uses Raft protocol \(server.raftVersion); Proconsul has only version 3.",
        remedy: "Set raft_protocol = 3 and restart it.")
    }
    if member.tags["acls"] == "2" {
      add(
        .critical, "A server runs the legacy ACL system, which is not supported.",
        remedy: "Upgrade all servers to Consul 1.8 or later, those of the primary datacenter first.")
    }
    return findings
  }
}

extension ClusterMember {
  /// - Parameter shown: an element of `GET /v1/agent/members`.
  init(shown: Dynamic) {
    let statuses: [Int64: Status] = [1: .alive, 2: .leaving, 3: .left, 4: .failed]
    var tags: [String: String] = [:]
    for (name, value) in shown["Tags"]?.object ?? DynamicObject() { tags[name] = value.string }
    self.init(
      name: shown["Name"]?.string ?? "", address: shown["Addr"]?.string ?? "",
      port: Int(clamping: shown["Port"]?.int ?? 0), tags: tags,
      status: statuses[shown["Status"]?.int ?? 0] ?? Status.none)
  }

  var software: ServerSoftware? { tags["build"].flatMap { ServerSoftware(build: $0) } }
}
