import NIOCore
import ProconsulDialing
import ProconsulKernel
import Model
import ProconsulProxySpec
import ProconsulServer
import Testing

@testable import ProconsulAgent
@testable import ProconsulCA
@testable import ProconsulFederation
@testable import ProconsulOperator
@testable import ProconsulPeering

struct ExaminationTests {
  private static let day: Int64 = 86_400

  /// Three servers, of which s1 leads.
  private static var healthy: Examination {
    var it = Examination(now: Timestamp(unixSeconds: 100 * day))
    for number in 1...3 {
      var vitals = ServerStats()
      (vitals.time, vitals.leader, vitals.voters) = (it.now, "10.0.0.1:8300", (1...3).map { "10.0.0.\($0):8300" })
      (vitals.lastIndex, vitals.descriptors, vitals.descriptorLimit) = (50_000, 10, 100)
      (vitals.diskBytes, vitals.diskBytesFree) = (1 << 40, 1 << 39)
      if number == 1 { vitals.findings = [Finding("catalog", .passing, "Tidy.")] }
      it.reports.append(.init(name: "s\(number)", address: "10.0.0.\(number):8300", vitals: vitals))
      let tags = ["role": "consul", "port": "8300", "vsn": "2", "build": Release.build, "expect": "3"]
      it.members.append(ClusterMember(name: "s\(number)", address: "10.0.0.\(number)", port: 8301, tags: tags))
    }
    return it
  }

  private static let troubles: [String: @Sendable (inout Examination) -> Void] = [
    "passing leader s1 leads": { _ in },

    "critical leader Several servers claim to be the leader: s1, s2": {
      $0.reports[1].vitals?.leader = "10.0.0.2:8300"
    },
    "critical leader This agent knows no server": { $0.reports = [] },
    "critical leader The servers follow s1": { $0.reports[0].vitals = nil },
    "critical leader No leader, although 3 of 3": { for place in 0...2 { $0.reports[place].vitals?.leader = "" } },
    "critical leader No leader: the servers have not formed a cluster. They differ in bootstrap_expect: 3, 5": {
      for place in 0...2 { $0.reports[place].vitals = ServerStats() }
      $0.members[0].tags["expect"] = "5"
    },
    "warning quorum 2 of 3 voters answer; 0 may fail": { $0.reports[2].vitals?.isIncomplete = true },
    "warning servers s3 is 49999 entries behind": { $0.reports[2].vitals?.lastIndex = 1 },
    "warning servers s3 has no contact with the leader": {
      for place in 0...2 { $0.reports[place].vitals?.voters = ["10.0.0.1:8300"] }
      $0.reports[2].vitals?.leader = ""
    },
    "warning quorum 2 of 3 voters answer; 0 may fail without an outage. Missing: s3": {
      $0.reports[2].vitals?.lastContact = 20
    },
    "warning quorum 2 of 2 voters answer; 0 may fail": {
      for place in 0...2 { $0.reports[place].vitals?.voters.removeLast() }
    },
    "critical state The state of s2 differs from that of the majority in: KVS": {
      $0.reports[1].vitals?.differingTables = ["KVS"]
    },
    "critical state The servers differ in KVS, and no majority agrees": {
      $0.reports[0].vitals?.disputedTables = ["KVS"]
    },
    "critical disk The disk of s2 hangs": { $0.reports[1].vitals?.stalledWork = "disk" },
    "critical servers The Raft thread of s2 has been stalled": { $0.reports[1].vitals?.stalledWork = "consensus" },
    "critical certificates The service mesh has no root": { $0.examineAuthority(stopsSigning: nil, lacksRoot: true) },
    "warning certificates The CA of the mesh still signs, but s1 reports: Vault is sealed": {
      $0.examineAuthority(stopsSigning: false)
    },
    "critical certificates The CA of the mesh cannot sign. s1 reports: Vault is sealed": {
      $0.examineAuthority(stopsSigning: true)
    },
    "warning catalog The catalog was not examined": { $0.reports[0].vitals?.findings = [] },
    "critical leader No leader: the Raft log of s1 is incomplete": {
      $0.reports.removeLast(2)
      $0.reports[0].vitals = ServerStats()
      $0.reports[0].vitals?.isIncomplete = true
    },
    "critical leader No leader: the Raft log of s1, s2, s3 is incomplete, and the servers compare their logs": {
      for position in 0..<3 {
        $0.reports[position].vitals?.leader = ""
        $0.reports[position].vitals?.isIncomplete = true
      }
    },
    "warning discovery `exec=find` in retry_join fails: no": {
      $0.discoveries = [.init(option: "retry_join", query: "exec=find", error: "no")]
    },
    "warning discovery `exec=find` in retry_join found no address": {
      $0.discoveries = [.init(option: "retry_join", query: "exec=find")]
    },
    "critical agents The server port is unreachable for c1, c2 (refused).": {
      $0.agentProblems = ["c2", "c1"].map { AgentProblem(.unreachable, agent: $0, detail: "refused") }
    },
    "warning agents The server port is unreachable for c1 at s2.": {
      $0.agentProblems = [AgentProblem(.unreachable, agent: "c1", server: "s2")]
    },
    "warning agents The servers do not know the agent token of c1.": {
      $0.agentProblems = [AgentProblem(.token, agent: "c1")]
    },
    "warning agents The gossip keys differ, so gossip fails with 10.0.0.9, s3.": {
      $0.reports[1].vitals?.callers.refused = ["10.0.0.9", "10.0.0.3"].map { AgentProblem(.gossipKey, agent: $0) }
    },
    "warning agents Gossip works, but no server has a connection from lost.": {
      for place in 0...2 { $0.reports[place].vitals?.callers.absent = ["behind-nat", "lost"] }
      $0.reports[1].vitals?.callers.absent.append("elsewhere")
      $0.reports[1].vitals?.callers.lost = ["elsewhere", "lost"]
    },
    "warning log s1 dropped 7 log lines": { $0.reports[0].vitals?.droppedLogLines = 7 },
    "warning members 2 alive, 1 failed: s3": { $0.members[2].status = .failed },
    "warning versions The servers run different releases": { $0.members[2].tags["build"] = "1.8.7:abc" },
    "warning disk s2 takes 60.0 ms": { $0.reports[1].vitals?.diskWriteMean = 60 },
    "critical disk s2 has 100 MiB left": { $0.reports[1].vitals?.diskBytesFree = 100 << 20 },
    "warning clocks The clock of s2 is 5.0 s ahead": { $0.reports[1].clockOffset = 5 },
    "critical clocks The clock of s2 is 90.0 s behind": { $0.reports[1].clockOffset = -90 },
    "warning certificates The certificate of s2 expires": {
      $0.reports[1].vitals?.certificateExpiry = Timestamp(unixSeconds: 120 * day)
    },
    "critical certificates The root of the mesh expired": {
      for place in 0...2 { $0.reports[place].vitals?.rootExpiry = Timestamp(unixSeconds: day) }
    },
    "critical descriptors s1 uses 95 of 100": { $0.reports[0].vitals?.descriptors = 95 },
    "critical proxies Parts of web-proxy are closed": {
      $0.proxies = [ConnectedProxy()]
      $0.proxies[0].id = "web-proxy"
      $0.proxies[0].closed = ["listener public_listener: no"]
    },
    "warning proxies Parts of the configuration are not in effect": {
      $0.proxies = [ConnectedProxy()]
      $0.proxies[0].waitsFor = ["roots"]
    },
    "warning federation No server of dc2 answers. The last attempt was for s9: refused": {
      $0.gatewayProblems = ["dc2": "s9: refused"]
    },
    "warning federation Failed in dc2: s9.dc2": {
      $0.remoteServers = ["s8.dc2", "s9.dc2"].map { ClusterMember(name: $0, address: "", port: 1, tags: ["dc": "dc2"]) }
      $0.remoteServers[1].status = .failed
    },
    "critical replication dc2 has stopped replicating from dc1. Out of date: config entry mesh/mesh, policy web.": {
      $0.replicas = [
        .init(
          name: "dc2", primary: "dc1",
          behind: [.init(kind: .policy, name: "web"), .init(kind: .configEntry, name: "mesh/mesh")])
      ]
    },
    "critical replication dc2 has stopped replicating from dc1. Its leader reports: ACL not found.": {
      $0.replicas = [.init(name: "dc2", primary: "dc1", failures: ["ACL not found"])]
    },
    "warning replication dc2 differs from dc1": {
      $0.replicas = [.init(name: "dc2", primary: "dc1", behind: [.init(kind: .configEntry, name: "mesh/mesh")])]
    },
    "warning replication dc2 could not be compared with dc1: No cluster leader": {
      $0.replicas = [.init(name: "dc2", primary: "dc1", readFailure: "No cluster leader")]
    },
    "warning load s1 refused 3": { $0.reports[0].vitals?.refusedRequests = 3 },
  ]

  @Test(arguments: troubles.keys.sorted()) func `The first finding names the trouble, with a remedy`(_ expected: String)
    throws
  {
    var examination = Self.healthy
    Self.troubles[expected]?(&examination)
    let first = try #require(examination.diagnosis.findings.first)
    #expect("\(examination.diagnosis.status) \(first.check) \(first.text)".hasPrefix(expected))
    #expect(first.remedy.isEmpty == (first.status == .passing))
  }

  @Test(arguments: [
    (true, true, ConnectionFailure.Kind.unreachable, "check firewalls"),
    (true, true, .unknownAuthority, "-init -restore"),
    (false, true, .unreachable, "Start it again."),
    (false, false, .unreachable, "keep it stopped and run `consul force-leave s3`"),
  ])
  func theRemedyForASilentServerDependsOnTheCause(
    isAlive: Bool, isVoter: Bool, kind: ConnectionFailure.Kind, advice: String
  ) throws {
    var examination = Self.healthy
    examination.reports[2].vitals = nil
    examination.reports[2].failure = ConnectionFailure(kind, "dial tcp: lookup unknown authority: no such host")
    if !isAlive { examination.members[2].status = .failed }
    if !isVoter { examination.reports[0].vitals?.voters.removeLast() }
    let finding = try #require(examination.consensus.first { $0.text.hasPrefix("s3 does not answer") })
    #expect(finding.remedy.contains(advice))
  }

  @Test(arguments: [
    "expired", "unknown authority", "unknown certificate", "bad certificate", "tls:", "auto_encrypt", "EOF",
    "session shutdown", MatchedPhrase.noServers,
  ])
  func `A host name does not change the advice`(phrase: String) throws {
    let failure = ConnectionFailure(dialing: "tcp", "\(phrase):8300", LookupFailure(host: phrase))
    var examination = Self.healthy
    examination.agentProblems = [AgentProblem(failure, agent: "c1")]
    let finding = try #require(examination.diagnosis.findings.first)
    #expect(finding.text.contains(phrase) && finding.remedy.contains("open ports.server"))
  }

  @Test(arguments: [true, false]) func `Only the leader's verdict asks for a new peering token`(needsNewToken: Bool)
    throws
  {
    var peering = Peering()
    (peering.name, peering.state, peering.peerServerAddresses) = ("east", .failing, ["secret-certificate.test:8503"])
    peering.streamStatus = PeeringStreamStatus()
    peering.streamStatus?.problem = "secret-certificate.test:8503: i/o timeout"
    peering.streamStatus?.needsNewToken = needsNewToken
    var examination = Self.healthy
    examination.peerings = [peering]
    #expect(try #require(examination.peeringFindings.first).remedy.contains("Generate a token") == needsNewToken)
  }

  @Test(arguments: [true, false]) func aVoterThatDoesNotKeepUpIsNoReserve(isToldByLeader: Bool) {
    var examination = Self.healthy
    examination.reports[2].vitals?.lastIndex = 49_990
    examination.reports[2].vitals?.hasNeverCaughtUp = !isToldByLeader
    if isToldByLeader { examination.reports[0].vitals?.serversBehind = ["10.0.0.3:8300"] }
    let texts = examination.consensus.map(\.text)
    #expect(texts.contains("2 of 3 voters answer; 0 may fail without an outage. Missing: s3."))
    #expect(texts.contains("s3 is 10 entries behind."))
  }

  @Test(arguments: [true, false]) func `Only an enrolled machine is to be expelled`(isEnrolled: Bool) throws {
    var examination = Self.healthy
    examination.members[2].status = .failed
    examination.isEnrolled = isEnrolled
    let finding = try #require(examination.diagnosis.findings.first)
    #expect(finding.remedy.contains("consul operator enrollment expel NAME") == isEnrolled)
  }

  @Test func theRatesOfACallerAtAllServersAddUp() {
    var examination = Self.healthy
    #expect(examination.callers.isEmpty)
    for (place, accessor, rate) in [(0, "b", 400), (0, "a", 300), (1, "a", 300), (2, "rare", 5)] {
      var caller = BusyCaller()
      caller.accessorID = accessor
      caller.perSecond = rate
      caller.operation = "KVS.Get"
      examination.reports[place].vitals?.busiest.append(caller)
    }
    #expect(
      examination.callers.map(\.text) == [
        "Most requests come from token a (600/s, mostly KVS.Get), token b (400/s, mostly KVS.Get)."
      ])
  }
}

extension Examination {
  /// - Parameter stopsSigning: nil if the provider has no problem.
  fileprivate mutating func examineAuthority(stopsSigning: Bool?, lacksRoot: Bool = false) {
    let error = CAProviderError(.unavailable, "Vault is sealed", remedy: "unseal it")
    let problem = stopsSigning.map { CAProblem(error, stopsSigning: $0) }
    reports[0].vitals?.findings += [Finding(authority: problem, lacksRoot: lacksRoot, leader: "s1")].compactMap(\.self)
  }
}
