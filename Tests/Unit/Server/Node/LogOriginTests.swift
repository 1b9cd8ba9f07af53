import Model
import ProconsulRaft
import ProconsulStore
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulTestSupport

/// How servers know by which rules an entry is applied.
@Suite(.exclusive) struct LogOriginTests {
  /// A server's state machine. Whether it keeps weights of zero shows which rules it has applied.
  private final class Follower {
    let store = StateStore()
    private var index: LogIndex = 0

    func take(_ kind: LogEntry.Kind, term: Term, _ data: [UInt8] = []) {
      index += 1
      var results: [any Sendable] = []
      CommandApplier(store: store, logger: LogLines().logger, stop: { fatalError($0) }, applied: { _ in })
        .apply([LogEntry(index: index, term: term, kind: kind, data: data)], results: &results)
    }

    func followsConsul(term: Term, isMarked: Bool = false) throws -> Bool {
      let command = Command.register(LogOriginTests.registration)
      take(.command, term: term, isMarked ? try LoggableCommand(command, format: .unnumbered).bytes : command.encode())
      return store.current.service("web", node: "n")?.value.weights == Weights()
    }

    var snapshot: [UInt8] {
      get throws {
        var bytes: [UInt8] = []
        try store.current.write { bytes += Array($0) }
        return bytes
      }
    }

    func restore(_ content: any SnapshotContent) throws { try store.restore { try content.read(into: $0) } }
  }

  private static var registration: RegisterRequest {
    var web = NodeService()
    web.id = "web"
    web.service = "web"
    web.weights = Weights(passing: 0, warning: 0)
    var request = RegisterRequest()
    request.node = "n"
    request.address = "192.0.2.1"
    request.service = web
    return request
  }

  private static func members(_ builds: String...) -> MemberTable {
    let members = MemberTable(datacenter: "dc1")
    for (place, build) in builds.enumerated() { members.put(.server("s\(place)", tags: ["build": build])) }
    return members
  }

  private static let firstRelease = "1.21.4:proconsul-0.1.0"

  @Test func aBarrierShowsThatConsulLeadsUntilTheTermEnds() throws {
    let follower = Follower()
    #expect(try !follower.followsConsul(term: 2))
    follower.take(.barrier, term: 3)
    #expect(try follower.followsConsul(term: 3))
    #expect(try !follower.followsConsul(term: 4))
    #expect(try follower.followsConsul(term: 4, isMarked: true))
    #expect(try !follower.followsConsul(term: 4))
  }

  @Test func aSnapshotRemembersWhoLeadsButAnArchiveDoesNot() throws {
    let first = Follower()
    first.take(.barrier, term: 3)
    let second = Follower()
    try second.restore(SpoolFile(first.snapshot))
    #expect(try second.followsConsul(term: 3))
    try second.restore(SpoolFile(first.snapshot + RestoredState.ending(restoredAt: 9)))
    #expect(try !second.followsConsul(term: 3))
  }

  @Test(arguments: [("1.21.4:abcdef01", true), (firstRelease, false), (Release.build, false)])
  func aSnapshotFromConsulStandsForItsBarrier(build: String, isConsul: Bool) throws {
    let follower = Follower()
    let bytes = try follower.snapshot
    let install = InstallSnapshotRequest(
      term: 7, lastLogIndex: 1, lastLogTerm: 6, configuration: RaftConfiguration(servers: []), configurationIndex: 1,
      size: Int64(bytes.count))
    let filter = CompatibilityFilter(members: Self.members(build), folder: "/tmp", logger: LogLines().logger)
    let stored = filter.toStore(.installSnapshot(install), SpoolFile(bytes), from: "id-s0")
    var expected = install
    if isConsul { expected.size += Int64(RestoredState.ending(sentByConsulIn: 7).count) }
    #expect(stored.request == .installSnapshot(expected))
    try follower.restore(#require(stored.content))
    #expect(try follower.followsConsul(term: 7) == isConsul)
  }

  @Test func withAFormatNumberEveryCommandFollowsTodaysRules() throws {
    let follower = Follower()
    #expect(try !follower.followsConsul(term: 2))
    follower.take(.command, term: 2, Command(FormatRaise(to: .firstNumbered)).encode())
    #expect(try follower.followsConsul(term: 2))
    let second = Follower()
    try second.restore(SpoolFile(follower.snapshot))
    #expect(try second.followsConsul(term: 3))
  }

  @Test func aLeaderFollowsTodaysRulesInAStateWithoutAFormatNumber() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    try await server.register(Self.registration)
    #expect(server.node.store.current.tables.format == .unnumbered)
    #expect(server.node.store.current.service("web", node: "n")?.value.weights == Weights())
  }

  @Test func aMarkDoesNotHideWhatACommandNeeds() throws {
    let filter = CompatibilityFilter(members: Self.members("1.8.7:x"), folder: "/tmp", logger: LogLines().logger)
    func refusal(_ command: Command) throws -> String? {
      let data = try LoggableCommand(command, format: .unnumbered).bytes
      return filter.refusal(of: [LogEntry(index: 1, term: 1, kind: .command, data: data)], for: "id-s0")
    }
    #expect(try refusal(.register(Self.registration)) == nil)
    let mesh = Command.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(MeshDefaults(name: "mesh"))))
    #expect(try refusal(mesh)?.hasSuffix("s0 runs Consul 1.8.7") == true)
  }

  @Test func anUnchangedConfigEntryIsNotLoggedForFollowersOfConsul() async throws {
    // It tells gossip of a release of Consul.
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    func write(_ protocol: String) async throws -> LogIndex {
      var entry = ServiceDefaults(name: "web")
      entry.protocol = `protocol`
      let command = Command.configEntry(ConfigEntryRequest(.upsert, ConfigEntry(entry)))
      let applied = try await withCheckedContinuation { continuation in
        server.node.propose(command) { continuation.resume(returning: $0) }
      }.get()
      #expect(applied.result as? CommandResult == .bool(true))
      return applied.index
    }
    let first = try await write("http")
    #expect(try await write("tcp") > first)
    // Only what is not logged can be answered without Raft.
    server.node.raft.shutdown()
    _ = try await write("tcp")
    await #expect(throws: RaftError.self) { try await write("http") }
  }

  @Test func aSessionCheckWaitsForServersThatWouldRefuseItsSession() {
    var check = HealthCheck()
    check.type = HealthCheck.sessionType
    var request = RegisterRequest()
    request.checks = [check]
    #expect(Self.members("1.20.6:x").outdatedServers(for: .register(request)) != nil)
    #expect(Self.members("1.21.0:x").outdatedServers(for: .register(request)) == nil)
  }

  @Test func followersOfConsulAreToldToAssignAddresses() {
    let store = StateStore()
    func missing(_ members: MemberTable) -> [Command] {
      ConsulFeatureFlags.missing(in: store.current, for: members.servers)
    }
    #expect(missing(Self.members(Release.build)).isEmpty)
    #expect(missing(Self.members("1.21.4:x", "1.8.7:x")).isEmpty)
    let mixed = Self.members(Release.build, "1.21.4:x")
    for command in missing(mixed) { store.apply(index: 1, command) }
    #expect(store.current.systemMetadata("virtual-ips")?.value.value == Secret("true"))
    #expect(missing(mixed).isEmpty)
  }
}
