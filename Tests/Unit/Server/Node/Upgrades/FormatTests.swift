import Foundation
import Model
import ProconsulOperator
import ProconsulRaft
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

private let previous = "1.21.4:proconsul-0.5.0"

extension LoneServer {
  fileprivate var format: DataFormat { node.store.current.tables.format }

  /// What gossip would bring after this server's upgrade.
  fileprivate func upgrade() {
    var member = node.settings.member
    member.tags["build"] = Release.build
    node.members.put(member)
  }
}

@Suite(.exclusive) struct FormatTests {
  @Test(arguments: [(Release.build, DataFormat.newest), (previous, .unnumbered), ("1.21.4:x", .unnumbered)])
  func aNewClusterStartsAtTheNewestFormatIfItsServersKnowIt(build: String, format: DataFormat) async throws {
    let server = try await LoneServer(build: build)
    defer { server.node.shutdown() }
    #expect(server.format == format && server.node.members.format == format)
  }

  @Test func theFormatRisesOnlyAfterASnapshotIsSaved() async throws {
    let folder = FileManager.default.temporaryDirectory.path + "/format-\(UUID().uuidString)"
    let path = "\(folder)/before-format-\(DataFormat.newest).snap"
    // A folder is in the way of the snapshot.
    try FileManager.default.createDirectory(atPath: path + "/x", withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let server = try await LoneServer(in: folder, build: previous)
    defer { server.node.shutdown() }
    func problem() async -> String {
      await #expect(throws: ServerError.self) { try await server.node.formatRaiser.raise() }?.description ?? ""
    }
    #expect(await problem().hasSuffix("s1 runs Proconsul 0.5.0"))
    server.upgrade()
    #expect(await problem().contains("cannot save a snapshot") && server.format == .unnumbered)

    try FileManager.default.removeItem(atPath: path)
    try "earlier".write(toFile: path, atomically: false, encoding: .utf8)
    let outcome = try await server.node.formatRaiser.raise()
    let kept = try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.contains(".snap.until-") }
    #expect(try kept.map { try String(contentsOfFile: "\(folder)/\($0)", encoding: .utf8) } == ["earlier"])
    #expect(outcome.snapshot == path && server.format == .newest)
    #expect(try await server.node.formatRaiser.raise().snapshot == "")

    let old = try await LoneServer(build: previous)
    defer { old.node.shutdown() }
    try await old.put("started", "no")
    try await old.restore(Array(try #require(FileManager.default.contents(atPath: path))))
    #expect(old.value("started") == "yes" && old.format == .unnumbered)
  }

  @Test func aRestoreNeitherLowersNorRaisesTheFormat() async throws {
    let old = try await LoneServer(build: previous)
    let new = try await LoneServer(build: Release.build)
    defer { for server in [old, new] { server.node.shutdown() } }
    try await old.put("from", "old")
    old.upgrade()
    let error = await #expect(throws: ServerError.self) { try await old.restore(new.archive()) }
    #expect(error?.description.contains("upgrade finish") == true && old.value("from") == "old")
    try await new.restore(old.archive())
    #expect(new.value("from") == "old" && new.format == .newest)
    await #expect(throws: ServerError.self) { try await old.restore(new.archive()) }
  }

  @Test func aServerOfThePreviousReleaseGetsNothingOnceTheFormatHasRisen() throws {
    let members = MemberTable(datacenter: "dc1")
    for (name, build) in [("old", previous), ("consul", "1.21.4:x")] {
      members.put(.server(name, tags: ["build": build]))
    }
    let filter = CompatibilityFilter(members: members, folder: "/tmp", logger: LogLines().logger)
    func refusal(_ command: Command, _ name: String) -> String? {
      filter.refusal(of: [LogEntry(index: 1, term: 1, kind: .command, data: command.encode())], for: "id-\(name)")
    }
    let write = Command.kvs(KVSRequest())
    #expect(refusal(write, "old") == nil)
    members.setFormat(.newest)
    #expect(refusal(write, "old")?.hasSuffix("old runs Proconsul 0.5.0") == true)
    #expect(refusal(write, "consul") == nil && refusal(Command(FormatRaise(to: .newest)), "consul") != nil)
    var incompatible = IncompatibleServers()
    #expect(incompatible.update(members.servers, features: [], format: .newest).count == 1)
    #expect(incompatible.ids == ["id-old"])
  }
}

@Suite(.exclusive) struct FormatProgressTests {
  private static func progress(_ servers: [(ClusterMember.Status, [String: String])]) -> FormatProgress {
    FormatProgress(
      servers.enumerated().compactMap { place, server in
        let tags = ["build": Release.build].merging(server.1) { $1 }
        return ServerMember(.server("s\(place)", status: server.0, tags: tags))
      })
  }

  @Test(
    arguments: [
      (.alive, Release.build, nil), (.left, previous, nil), (.alive, previous, "s1 runs Proconsul 0.5.0"),
      (.failed, previous, "s1 runs Proconsul 0.5.0"), (.alive, "1.21.4:x", "s1 runs Consul 1.21.4"),
      (.failed, Release.build, "start or remove s1"),
    ] as [(ClusterMember.Status, String, String?)])
  func everyServerHasToBeAliveAndUpgraded(status: ClusterMember.Status, build: String, reason: String?) {
    let obstacle = Self.progress([(.alive, [:]), (status, ["build": build])]).obstacle(peers: [])
    #expect(obstacle?.split(separator: ": ").last.map(String.init) == reason)
  }

  @Test func aPeerThatGossipDoesNotKnowMayBeAnything() {
    let peers = [RaftServer(id: "id-s0", address: "a:1"), RaftServer(id: "x", address: "b:1")]
    #expect(Self.progress([(.alive, [:])]).obstacle(peers: peers)?.hasSuffix("start or remove b:1") == true)
  }

  @Test(
    arguments: [("50", 100), ("200", 200), ("", nil), ("-1", nil), ("9223372036854775807", nil)] as [(String, Int64?)])
  func theRaiseWaitsForTheLatestServer(tag: String, due: Int64?) {
    let progress = Self.progress(["100", tag].map { (.alive, ["cluster_format": "17", "cluster_format_due": $0]) })
    #expect(progress.due == due)
  }
}
