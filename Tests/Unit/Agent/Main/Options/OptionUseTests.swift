import Foundation
import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulAgentConfiguration

enum ReloadableOptions {
  /// Interfaces without a say in the names of servers: setting it there is an error.
  static let refused: Set<String> = ["tls.https.verify_server_hostname", "tls.grpc.verify_server_hostname"]
}

/// Every option changes the runtime configuration, and the agent reads what it changes.
@Suite struct OptionUseTests {
  /// Options that accept nothing but their default.
  private static let refused = ReloadableOptions.refused.union([
    "raft_protocol", "segment", "segments", "audit.sink.type", "audit.sink.format", "audit.sink.delivery_guarantee",
  ])

  /// The options that files can set under their present names.
  private static var writable: [Setting] {
    let older = Set(Deprecation.all.map(\.path))
    return SettingTable.all.filter { !$0.traits.contains(.unwritable) && !older.contains($0.path) }
  }

  /// Of the options that claim an effect. Subjects read theirs themselves, which `ReloadTests` tries.
  private static let changes = Result {
    let samples = try OptionSamples()
    defer { samples.remove() }
    return try writable.filter { $0.inert == nil && !$0.traits.contains(.enterprise) && $0.reload != .subjects }
      .flatMap { try OptionChange.all(of: $0, samples) }
  }

  /// The code that runs an agent. Validation is not part of it: an option that is only validated has no effect.
  private static let sources = Result {
    let root = Repository.file("Sources/Agent")
    let agent = try FileManager.default.subpathsOfDirectory(atPath: root.path + "/Main").map { "Main/\($0)" }
    return try (agent + ["Configuration/Runtime/RuntimeConfiguration+Mesh.swift"])
      .filter { $0.hasSuffix(".swift") }
      .map { SourceTokens.split(try String(contentsOf: root.appendingPathComponent($0), encoding: .utf8)) }
  }

  /// Kept for `DebugConfig`. The options take effect through other properties, which are derived from them.
  private static let onlyShown: Set = ["RuntimeConfiguration.Performance.raftMultiplier"]

  /// The accepted options that change nothing, or a property that `files` do not read.
  private func unused(in files: [[String]]) throws -> [(option: String, unread: [ConfigurationProperty])] {
    let changes = try Self.changes.get()
    let reads = PropertyReads(files, of: try #require(changes.first).old).found
    return changes.filter { $0.new != nil }.compactMap { change in
      let changed = change.differences.filter { !Self.onlyShown.contains($0.last?.description ?? "") }
      let unread = changed.joined().filter { !reads.contains($0) }
      return changed.isEmpty || !unread.isEmpty ? (change.setting.path, unread) : nil
    }
  }

  @Test func reloadAppliesOnlyReloadableOptions() throws {
    let samples = try OptionSamples()
    defer { samples.remove() }
    for setting in Self.writable {
      guard let change = try OptionChange.all(of: setting, samples).first, let new = change.new else { continue }
      let isRight = change.old.reloaded(with: new) == (setting.reload == nil ? change.old : new)
      #expect(isRight, "\(setting.path)")
    }
  }

  /// An option without a valid sample would escape the other tests.
  @Test func everyOptionHasAValidSample() throws {
    let withoutSample = Set(try Self.changes.get().filter { $0.new == nil }.map(\.setting.path))
    #expect(withoutSample.symmetricDifference(Self.refused).sorted() == [])
  }

  @Test func everyOptionIsReadOrMarkedAsInert() throws {
    for (option, unread) in try unused(in: Self.sources.get()) {
      Issue.record("\(option): \(unread.isEmpty ? "it changes nothing" : "nobody reads \(unread)")")
    }
  }

  // MARK: Canaries

  @Test func everyOptionIsMissedWithoutAnAgent() throws {
    #expect(try unused(in: []).count == Self.changes.get().count - Self.refused.count)
  }

  /// Other types have properties of these names, too.
  @Test(arguments: [
    ("audit.enabled", "audit.enabled"), ("sink.path", "audit.sink.path"),
    ("$0.name", "ui_config.metrics_proxy.add_headers.name"),
  ])
  func anOptionIsMissedOnceItsReadIsGone(read: String, option: String) throws {
    let files = try Self.sources.get().map { $0.map { $0.hasSuffix(read) ? "nothing" : $0 } }
    #expect(try unused(in: files).map(\.option) == [option])
  }

  @Test(arguments: [
    ("use(configuration.audit.enabled)", true),
    ("let it = configuration.audit; use(it.enabled)", true),
    ("let (a, b) = (configuration.acl, configuration.audit); use(b.enabled)", true),
    ("func f(_ it: RuntimeConfiguration.Audit) { use(it.enabled) }; f(configuration.audit)", true),
    ("extension RuntimeConfiguration { var isOn: Bool { audit.enabled } }", true),
    (#"use("is \(configuration.audit.enabled)")"#, true),
    ("use(configuration.audit, configuration.acl.enabled, other.enabled, enabled)", false),
    ("let (a, b) = (configuration.acl, configuration.audit); use(a.enabled)", false),
    ("func f() { let it = configuration.audit }; use(it.enabled)", false),
    ("let it = configuration.audit; do { let it = other; use(it.enabled) }", false),
    ("func f(_ it: RuntimeConfiguration.Audit) { use(it.enabled) }", false),
    ("configuration.audit.enabled = true", false),
    (#"use("configuration.audit.enabled") // configuration.audit.enabled"#, false),
  ])
  func onlyAReadOfTheRightTypeCounts(source: String, counts: Bool) throws {
    let isMissed = try unused(in: [SourceTokens.split(source)]).contains { $0.option == "audit.enabled" }
    #expect(isMissed != counts)
  }
}
