import Model
import ProconsulMeshRules
import ProconsulRaft
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulSubjects
@testable import ProconsulTestSupport

/// Which releases know what a leader may log.
@Suite("What servers of other releases know") struct LogFeatureTests {
  private static func entry(_ kind: ConfigEntryKind, _ op: ConfigEntryOp = .upsert) -> Command {
    .configEntry(ConfigEntryRequest(op, ConfigEntry(kind.type.init(name: "x"))))
  }

  private static func intentions(_ change: (inout ServiceIntentions) -> Void) -> Command {
    var entry = ServiceIntentions(name: "db")
    change(&entry)
    return .configEntry(ConfigEntryRequest(.upsert, ConfigEntry(entry)))
  }

  private static func intention(_ change: (inout SourceIntention) -> Void) -> Command {
    var source = SourceIntention()
    change(&source)
    var request = IntentionRequest()
    request.mutation = IntentionMutation()
    request.mutation?.value = source
    return .intention(request)
  }

  private static func transaction(_ verbs: KVVerb...) -> Command {
    var request = TxnRequest()
    request.ops = verbs.map { verb in
      var op = TxnOp()
      op.kv = TxnKVOp()
      op.kv?.verb = verb.rawValue
      return op
    }
    return .txn(request)
  }

  private static func server(_ name: String, _ build: String) -> ClusterMember {
    .server(name, tags: ["build": build])
  }

  @Test func aBuildTellsWhatAServerRuns() throws {
    let consul = try #require(ServerSoftware(build: "1.8.7:1a2b3c4d"))
    #expect(consul.consul == ReleaseNumber(1, 8, 7) && consul.own == nil && consul.description == "Consul 1.8.7")
    #expect(ServerSoftware(build: "1.9.0-beta1:x")?.consul == ReleaseNumber(1, 9))
    #expect(ServerSoftware(build: "1.21.4+ent")?.consul == ReleaseNumber(1, 21, 4))
    #expect(ServerSoftware(build: "1.21") == nil)
    let own = try #require(ServerSoftware(build: Release.build))
    #expect(own.consul == ReleaseNumber(Release.version) && own.own == ReleaseNumber(Release.productVersion))
    #expect(ServerSoftware(build: "1.21.4:proconsul")?.own == ReleaseNumber(0, 1))
    let later = try #require(ServerSoftware(build: "1.30.0:proconsul-0.12.3"))
    #expect(later.description == "Proconsul 0.12.3")
    #expect([consul, later, own].map(\.format) == [.unnumbered, .unnumbered, .newest])
    #expect(ReleaseNumber(0, 9, 9) < ReleaseNumber(0, 12) && ReleaseNumber(1, 10) > ReleaseNumber(1, 9, 17))
  }

  /// Each command with the first release that applies it as this one does, and the last one that does not.
  private static let firsts: [(Command, ReleaseNumber, before: ReleaseNumber)] = [
    (intention { _ in }, ReleaseNumber(1, 9), ReleaseNumber(1, 8, 19)),
    (intention { $0.peer = "east" }, ReleaseNumber(1, 14), ReleaseNumber(1, 13, 9)),
    (intention { $0.samenessGroup = "all" }, ReleaseNumber(1, 16), ReleaseNumber(1, 15, 11)),
    (entry(.serviceDefaults), ReleaseNumber(1, 5), ReleaseNumber(1, 4, 5)),
    (entry(.serviceDefaults, .deleteIfUnchanged), ReleaseNumber(1, 11), ReleaseNumber(1, 10, 12)),
    (entry(.terminatingGateway), ReleaseNumber(1, 8), ReleaseNumber(1, 7, 14)),
    (entry(.serviceIntentions, .delete), ReleaseNumber(1, 9), ReleaseNumber(1, 8, 7)),
    (intentions { $0.jwt = IntentionJWTRequirement() }, ReleaseNumber(1, 16), ReleaseNumber(1, 15, 11)),
    (entry(.httpRoute, .upsertStatusIfUnchanged), ReleaseNumber(1, 15), ReleaseNumber(1, 14, 11)),
    (.certificateAuthority(CARequest(.setRoots)), ReleaseNumber(1, 2), ReleaseNumber(1, 1)),
    (.certificateAuthority(CARequest(.incrementSerial)), ReleaseNumber(1, 7), ReleaseNumber(1, 6, 10)),
    (.manualAddresses(ServiceVirtualIP()), ReleaseNumber(1, 16), ReleaseNumber(1, 15, 11)),
    (transaction(.set, .getOrEmpty), ReleaseNumber(1, 14), ReleaseNumber(1, 13, 9)),
  ]

  @Test(arguments: firsts.indices) func aCommandWaitsForTheReleaseThatKnowsIt(_ place: Int) {
    let (command, first, before) = Self.firsts[place]
    let table = MemberTable(datacenter: "dc1")
    table.put(Self.server("s1", "1.21.4:abcdef01"))
    table.put(Self.server("s2", "\(before):abcdef01"))
    #expect(table.outdatedServers(for: command)?.servers.map(\.name) == ["s2"])
    table.put(Self.server("s2", "\(first):abcdef01"))
    #expect(table.outdatedServers(for: command) == nil)
  }

  @Test func whatAllServersKnowDoesNotWait() {
    let table = MemberTable(datacenter: "dc1")
    table.put(Self.server("s2", "1.0.0:abcdef01"))
    var former = IntentionRequest()
    former.intention = Intention()
    let commands: [Command] = [
      .kvs(KVSRequest()), .register(RegisterRequest()), .session(SessionRequest()), Self.transaction(.set, .get),
      .intention(former),
      // Servers that do not know these skip them.
      .coordinates([]), .leafIndex(CALeafRequest()),
    ]
    for command in commands { #expect(table.outdatedServers(for: command) == nil) }
  }

  @Test func aServerGetsWhatItsOwnReleaseLogs() throws {
    let software = try #require(ServerSoftware(build: "1.8.7:x"))
    let types: [UInt8] = Array(0...9) + [11, 13] + Array(17...28) + [30]
    #expect(
      types.filter { type in Subjects.commands.feature(ofType: type).map { !$0.isKnown(to: software) } ?? false } == [])
  }

  @Test(arguments: [("consul", false), ("vault", true), ("aws-pca", true)])
  func anExternalProviderWaitsForServersThatCanLeadWithIt(provider: String, waits: Bool) {
    let table = MemberTable(datacenter: "dc1")
    table.put(Self.server("old", "1.6.0:x"))
    var request = CARequest(.setRootsAndConfiguration)
    request.config = CAConfiguration()
    request.config?.provider = provider
    #expect((table.outdatedServers(for: Command(request)) != nil) == waits)
  }

  @Test func theReasonNamesTheReleaseAndTheServers() {
    let table = MemberTable(datacenter: "dc1")
    for (name, build) in [("server-1", Release.build), ("server-2", "1.8.7:x"), ("server-3", "1.7.3:x")] {
      table.put(Self.server(name, build))
    }
    #expect(
      table.outdatedServers(for: Self.intention { _ in })?.description
        == "an intention needs every server to run Consul 1.9.0 or newer; server-2 runs Consul 1.8.7, server-3 runs Consul 1.7.3"
    )
  }

  @Test func aReleaseBeforeThePreviousOneKnowsNoMoreThanConsul() {
    let ours = LogFeature(name: "a queue", consul: nil)
    let both = LogFeature(name: "a topic", consul: ReleaseNumber(1, 22))
    let servers = [("s1", "1.21.4:proconsul-0.5.0"), ("s2", "1.21.4:proconsul-0.4.3"), ("s3", "1.21.4:x")]
      .compactMap { ServerMember(Self.server($0, $1)) }
    #expect(
      OutdatedServers([ours], among: servers)?.description
        == "a queue needs every server to run Proconsul \(Release.productVersion) or newer; s2 runs Proconsul 0.4.3, s3 runs Consul 1.21.4"
    )
    #expect(
      OutdatedServers([both], among: servers)?.description
        == "a topic needs every server to run Consul 1.22.0 or Proconsul \(Release.productVersion) or newer; "
        + "s2 runs Proconsul 0.4.3, s3 runs Consul 1.21.4")
    #expect(OutdatedServers([ours, both], among: Array(servers.prefix(1))) == nil)
  }

  @Test func aServerThatFailedCountsUntilItHasLeft() {
    let table = MemberTable(datacenter: "dc1")
    let command = Self.intention { _ in }
    func put(_ status: ClusterMember.Status) {
      table.put(.server("s2", status: status, tags: ["build": "1.8.7:x"]))
    }
    for (status, waits) in [(ClusterMember.Status.alive, true), (.failed, true), (.left, false), (.alive, true)] {
      put(status)
      #expect((table.outdatedServers(for: command) != nil) == waits, "\(status)")
    }
    table.setIncompatible(["id-s2"])
    #expect(table.outdatedServers(for: command) == nil)
    table.setIncompatible([])
    #expect(table.outdatedServers(for: command) != nil)
    table.forget(.server("s2"))
    #expect(table.outdatedServers(for: command) == nil)
    table.put(.server("far", tags: ["dc": "dc2", "build": "1.8.7:x"]))
    table.put(.client("web"))
    #expect(table.outdatedServers(for: command) == nil)
  }

  @Test func aServerThatCameBackUnderAnotherNameIsWhatItRunsNow() {
    let table = MemberTable(datacenter: "dc1")
    table.put(.server("old", status: .failed, tags: ["id": "s2", "build": "1.8.7:x"]))
    #expect(table.outdatedPeers.map(\.name) == ["old"])
    table.put(.server("new", tags: ["id": "s2", "build": Release.build]))
    #expect(table.outdatedPeers.isEmpty)
  }

  @Test func aServerStaysOutWhileTheStateWouldCrashIt() throws {
    let old = try #require(ServerMember(Self.server("s4", "1.8.7:x")))
    var incompatible = IncompatibleServers()
    #expect(incompatible.update([old], features: [.entry(.serviceDefaults)], format: .newest) == [])
    #expect(incompatible.ids == [])
    let reasons = incompatible.update([old], features: [.entry(.serviceIntentions)], format: .newest)
    #expect(
      reasons.map(\.description) == [
        "a config entry of kind service-intentions needs every server to run Consul 1.9.0 or newer; s4 runs Consul 1.8.7"
      ])
    #expect(incompatible.update([old], features: [.entry(.serviceIntentions)], format: .newest) == [])
    #expect(incompatible.ids == ["id-s4"])
    #expect(incompatible.update([old], features: [], format: .newest) == [])
    #expect(incompatible.ids == [])
  }

  private static func primary(of build: String, replicates: Bool = true) -> MemberTable {
    let table = MemberTable(datacenter: "dc1")
    table.setSecondaries { _ in
      replicates
    } observer: {
    }
    table.put(.server("far.dc2", tags: ["dc": "dc2", "build": build]), in: .wan)
    return table
  }

  private static func token(local: Bool) -> Command {
    var request = ACLTokenBatchSetRequest()
    request.tokens = [ACLToken()]
    request.tokens[0].local = local
    request.tokens[0].templatedPolicies = [ACLTemplatedPolicy()]
    return Command(AccessControlCommand.setTokens(request))
  }

  @Test func thePrimaryLogsOnlyWhatItsSecondariesCanReplicate() {
    let cases: [(command: Command, build: String, needs: String?)] = [
      (Self.entry(.serviceDefaults), "1.8.7:x", nil),
      (Self.entry(.mesh), "1.8.7:x", "a config entry of kind mesh"),
      (Self.entry(.mesh), "1.10.0:x", nil),
      (Self.entry(.mesh, .delete), "1.8.7:x", nil),
      (Self.entry(.apiGateway, .upsertStatusIfUnchanged), "1.8.7:x", nil),
      (Self.intention { $0.legacyID = "1" }, "1.8.7:x", nil),
      (Self.intention { _ in }, "1.8.7:x", "an intention without an ID"),
      (Self.intention { $0.auditsDenial = true }, "1.21.4:x", "a denial in audit mode"),
      (Self.token(local: false), "1.16.0:x", "a templated policy"),
      (Self.token(local: true), "1.16.0:x", nil),
      // Consul replicates nothing from other namespaces.
      (Self.entry(.mesh).in(Scope(namespace: "team", partition: "")), "1.8.7:x", nil),
      (Self.transaction(.getOrEmpty), "1.8.7:x", nil),
    ]
    for (place, (command, build, needs)) in cases.enumerated() {
      let reason = Self.primary(of: build).outdatedServers(for: command)?.description
      #expect(reason?.split(separator: " needs ").first.map(String.init) == needs, "case \(place)")
      #expect(Self.primary(of: build, replicates: false).outdatedServers(for: command) == nil, "case \(place)")
    }
  }

  @Test(
    arguments: [
      (#"{"Kind": "service-defaults", "Name": "a", "Protocol": "http", "Meta": {"Mode": "x"}}"#, []),
      (#"{"Kind": "proxy-defaults", "Name": "global", "Config": {"Mode": "x"}}"#, []),
      (#"{"Kind": "service-resolver", "Name": "a", "Failover": {"*": {"Datacenters": ["b"]}}}"#, []),
      (#"{"Kind": "ingress-gateway", "Name": "a", "TLS": {"Enabled": true}, "Listeners": [{"Port": 1}]}"#, []),
      (#"{"Kind": "service-defaults", "Name": "a", "MutualTLSMode": "strict"}"#, ["MutualTLSMode 1.16.0"]),
      (
        #"{"Kind": "service-resolver", "Name": "a", "Failover": {"v1": {"Targets": [{"Datacenter": "b"}]}}}"#,
        ["Failover.*.Targets 1.14.0"]
      ),
      (
        #"{"Kind": "ingress-gateway", "Name": "a", "Listeners": [{"Port": 1}, {"Port": 2, "TLS": {"Enabled": true}}]}"#,
        ["Listeners.TLS 1.11.0"]
      ),
    ] as [(String, [String])])
  func fieldsThatAnOlderConsulWouldDropAreFound(json: String, fields: [String]) throws {
    let entry = try ConfigEntry(body: Dynamic(json: Array(json.utf8)))
    #expect(
      DroppedFields.features(of: entry).map { "\($0.name) \($0.consul?.description ?? "")" }
        == fields.map { "a config entry with \($0)" })
  }

  @Test func aFailedServerOfASecondaryCountsUntilItHasLeft() {
    let table = Self.primary(of: "1.8.7:x")
    let changes = Mutex(0)
    table.setSecondaries { _ in
      true
    } observer: {
      changes.withLock { $0 += 1 }
    }
    table.put(.server("far.dc2", status: .failed, tags: ["dc": "dc2", "build": "1.8.7:x"]), in: .wan)
    #expect(
      table.outdatedServers(for: Self.entry(.mesh))?.description
        == "a config entry of kind mesh needs every server of the secondary datacenters to run Consul 1.10.0 or newer; "
        + "far.dc2 runs Consul 1.8.7")
    table.put(.server("far.dc2", status: .left, tags: ["dc": "dc2", "build": "1.8.7:x"]), in: .wan)
    #expect(table.outdatedServers(for: Self.entry(.mesh)) == nil)
    #expect(changes.withLock { $0 } == 2)
  }

  @Test func aDutyOfTheLeaderWaitsWithOneLineInTheLog() {
    let members = MemberTable(datacenter: "dc1")
    members.put(Self.server("s2", "1.8.7:x"))
    let lines = LogLines()
    let logged = Mutex<[Command]>([])
    let resumed = Mutex(0)
    let proposals = LeaderProposals(logger: lines.logger) { members.outdatedServers(for: $0)?.description }
    proposals.start(
      { command, completion in
        if let awaited = members.outdatedServers(for: command) {
          return completion(.failure(.entryTooNew(awaited.description)))
        }
        logged.withLock { $0.append(command) }
      }, resume: { resumed.withLock { $0 += 1 } })
    let duty = Self.entry(.mesh)
    for _ in 1...3 { proposals.propose(duty) }
    let replicated = Mutex<CommandResult?>(nil)
    proposals.proposeOrDefer(duty) { result in replicated.withLock { $0 = try? result.get() } }
    #expect(replicated.withLock { $0 } == .done)
    #expect(!proposals.canPropose(duty) && proposals.canPropose(.kvs(KVSRequest())))
    proposals.membersChanged()
    #expect(resumed.withLock { $0 } == 0)
    #expect(
      lines.lines == [
        "info a leader task is waiting for other servers "
          + "reason=a config entry of kind mesh needs every server to run Consul 1.10.0 or newer; s2 runs Consul 1.8.7"
      ])
    members.put(Self.server("s2", "1.10.0:x"))
    for _ in 1...2 { proposals.membersChanged() }
    #expect(resumed.withLock { $0 } == 1)
    proposals.propose(duty)
    #expect(logged.withLock { $0 } == [duty])
    // It turns out that another one cannot take part.
    members.put(Self.server("s3", "1.8.7:x"))
    proposals.propose(duty)
    members.observeIncompatible { proposals.membersChanged() }
    for _ in 1...2 { members.setIncompatible(["id-s3"]) }
    #expect(resumed.withLock { $0 } == 2)
  }
}
