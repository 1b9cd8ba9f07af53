import Model
import ProconsulMeshRules
import Testing

/// What a group stands for in chains, exports and intentions.
@Suite struct SamenessGroupTests {
  private static let members = #""Members": [{"Peer": "b"}, {"Partition": "east"}, {"Peer": "a"}]"#
  private static let plain = group(members)
  private static let withLocal = group(#""IncludeLocal": true, \#(members)"#)
  private static let byDefault = group(#""IncludeLocal": true, "DefaultForFailover": true, \#(members)"#)
  private static let failsOver = Texts.resolver("web", #""Failover": {"*": {"SamenessGroup": "twins"}}"#)

  private static func group(_ fields: String, name: String = "twins") -> String {
    #"{"Kind": "sameness-group", "Name": "\#(name)", \#(fields)}"#
  }

  /// Where the calls to `web` go, in the order in which they are tried.
  private func places(_ entries: [String]) throws -> [String] {
    let chain = try DiscoveryChainTests.compile("web", entries)
    let resolver = try #require(chain.nodes[chain.startNode]?.resolver)
    return ([resolver.target] + (resolver.failover?.targets ?? [])).compactMap { chain.targets[$0] }
      .map { $0.peer.isEmpty ? $0.partition : "peer \($0.peer)" }
  }

  @Test(arguments: [
    ([plain], ["default"]),
    ([byDefault], ["default", "peer b", "east", "peer a"]),
    ([plain, failsOver], ["default", "peer b", "east", "peer a"]),
    ([withLocal, failsOver], ["default", "peer b", "east", "peer a"]),
    ([plain, Texts.resolver("web", #""Redirect": {"SamenessGroup": "twins"}"#)], ["peer b", "east", "peer a"]),
    ([byDefault, Texts.resolver("web", #""Failover": {"*": {"Targets": [{"Peer": "c"}]}}"#)], ["default", "peer c"]),
  ])
  func aChainTriesTheMembersInTheirOrder(entries: [String], expected: [String]) throws {
    #expect(try places(entries) == expected)
  }

  @Test func anExportGoesToEveryOtherMember() throws {
    let exported =
      #"{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"SamenessGroup": "twins"}]}]}"#
    let export = try #require(StoredEntries([Self.withLocal, exported]).exports.first)
    #expect(export.peers == ["b", "a"] && export.partitions == ["east"])
  }

  @Test func anIntentionForOneMemberBeatsThatForTheGroup() throws {
    let sources =
      #"{"Name": "app", "SamenessGroup": "twins", "Action": "allow"}, {"Name": "app", "Peer": "a", "Action": "deny"}"#
    let entries = try StoredEntries([
      Self.withLocal, #"{"Kind": "service-intentions", "Name": "web", "Sources": [\#(sources)]}"#,
    ])
    let expanded = entries.expandedIntentions(of: try #require(entries.entry(ServiceIntentions.self, "web")))
    let verdicts = expanded.map { "\($0.sourcePeer.isEmpty ? $0.source.scope.partition : $0.sourcePeer) \($0.action)" }
    #expect(verdicts.sorted() == ["a deny", "b allow", "default allow", "east allow"])
  }

  @Test(arguments: [
    ([], failsOver), ([plain, failsOver], "sameness-group/twins"),
    ([byDefault], group(#""IncludeLocal": true, "DefaultForFailover": true, \#(members)"#, name: "second")),
  ])
  func aChangeThatLeavesFailoverUndefinedIsRefused(before: [String], change: String) throws {
    let entries = try StoredEntries(before)
    #expect(throws: ConfigEntryError.self) { try EntryGraphTests.check(change, in: entries) }
  }
}
