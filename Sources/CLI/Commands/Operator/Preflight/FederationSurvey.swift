import ConsulClient
import Model
import ProconsulFederation
import ProconsulMeshRules

import struct ProconsulKernel.ReleaseNumber

/// Finds out which datacenters replicate from which, and whether they still do. A migration would carry a stalled
/// replication along, and seem to have caused it.
struct FederationSurvey {
  private typealias Differences = ReplicatedObjects.Differences

  private struct Datacenter {
    /// The oldest release among its servers; nil if the token may not read them.
    var release: ReleaseNumber?
    /// The datacenter that it replicates from; nil if there is none.
    var primary: String?
    var replicatesTokens = false
    /// Whether its last attempt to replicate ACLs has failed.
    var isFailing = false
  }

  private static let remedy = "The log of its leader says why. Check the WAN and acl.tokens.replication."

  private var reader: PacedReader
  private let names: [String]
  private let configuredPrimary: String
  /// Those that have answered.
  private var datacenters: [String: Datacenter] = [:]
  /// Those in which a list could not be read in full.
  private var unread: Set<String> = []
  private var findings: [Finding] = []

  /// - Parameter primary: `primary_datacenter` of the agent that is asked.
  init(_ reader: PacedReader, _ names: [String], primary: String) {
    self.reader = reader
    self.names = names
    configuredPrimary = primary
  }

  func isReachable(_ name: String) -> Bool { datacenters[name] != nil }

  /// Whether two datacenters have the same primary, and so the same policies and config entries.
  func shareReplicatedData(_ one: String, _ other: String) -> Bool {
    datacenters[one]?.primary ?? one == datacenters[other]?.primary ?? other
  }

  mutating func run() async throws -> [Finding] {
    for name in names { try await describe(name) }
    // Without ACLs, the only sign of a secondary is the state that it has published in its primary.
    if isReachable(configuredPrimary) {
      let primary = configuredPrimary
      let request = APIRequest(get: "/v1/internal/federation-states", in: primary)
      for state in try await reader.read(request).outcome.value.elements {
        guard let name = state["Datacenter"]?.string, name != primary, datacenters[name]?.primary == nil else {
          continue
        }
        datacenters[name]?.primary = primary
      }
    }
    for name in names {
      if let primary = datacenters[name]?.primary, isReachable(primary) { try await compare(name, with: primary) }
    }
    add(
      .unknown, "Some replicated objects could not be read, and so were not compared.",
      remedy: "Run it again with a global token that has only the policy global-management.", unread.sorted())
    return findings
  }

  private mutating func describe(_ name: String) async throws {
    // A copy, so that unreachable datacenters do not count as failures of the agent.
    var probe = reader
    let servers = try await probe.read(APIRequest(get: "/v1/catalog/service/consul", in: name)).outcome
    if case .failed(let reason, let quote) = servers {
      return findings.append(
        Finding(
          .unknown, .federation, "A datacenter does not answer: \(reason + quote)",
          remedy: "Restore the connection. If it is gone for good, run \"consul force-leave -wan\" for its servers.",
          item: name))
    }
    var found = Datacenter()
    found.release = servers.value.array?.compactMap {
      $0["ServiceMeta"]?["version"]?.string.flatMap(ReleaseNumber.init)
    }
    .min()
    let status = try await replicationStatus(of: name)
    if let source = status["SourceDatacenter"]?.string, !source.isEmpty, source != name { found.primary = source }
    found.replicatesTokens = status["ReplicationType"] == "tokens"
    found.isFailing = Self.isFailing(status)
    datacenters[name] = found
  }

  /// Only the leader replicates, and so knows the status.
  private mutating func replicationStatus(of name: String) async throws -> Dynamic {
    try await reader.read(APIRequest(get: "/v1/acl/replication", in: name), fromLeader: true).outcome.value
  }

  private static func isFailing(_ status: Dynamic) -> Bool {
    let times = ["LastSuccess", "LastError"].map { status[$0]?.string.flatMap { Timestamp($0) } ?? Timestamp() }
    return times[0] < times[1]
  }

  private mutating func compare(_ name: String, with primary: String) async throws {
    if let own = datacenters[name]?.release, let newer = datacenters[primary]?.release, own < newer {
      add(
        .warning,
        "A secondary datacenter runs an older release than \(primary). A migrated primary refuses the writes "
          + "that such a datacenter could not replicate.", remedy: "Migrate the secondary datacenters first.", [name])
    }
    let first = try await differences(of: name, from: primary)
    let wasFailing = datacenters[name]?.isFailing == true
    guard wasFailing || !first.isEmpty else { return }
    try await Task.sleep(for: ReplicatedObjects.delay)
    if wasFailing, Self.isFailing(try await replicationStatus(of: name)) {
      add(.critical, "A datacenter keeps failing to replicate the ACLs of \(primary).", remedy: Self.remedy, [name])
    }
    let behind = ReplicatedObjects.lasting(first, try await differences(of: name, from: primary))
    // An older release may have dropped fields of a config entry that it did replicate.
    add(
      .critical, "\(name) has stopped replicating from \(primary).",
      remedy: Self.remedy,
      behind.filter { $0.kind != .configEntry }.map(\.description))
    add(
      .warning, "Some config entries in \(name) differ from those in \(primary).",
      remedy: "Compare them, and read the log of the leader of \(name). An older release drops newer fields.",
      behind.filter { $0.kind == .configEntry }.map(\.name))
  }

  private mutating func add(_ status: Finding.Status, _ text: String, remedy: String, _ items: [String]) {
    findings += items.map { Finding(status, .federation, text, remedy: remedy, item: $0) }
  }

  private mutating func differences(of name: String, from primary: String) async throws -> Differences {
    let hasTokens = datacenters[name]?.replicatesTokens == true
    let wanted = try await objects(in: primary, includingTokens: hasTokens)
    let found = try await objects(in: name, includingTokens: hasTokens)
    return wanted.differences(in: found)
  }

  private mutating func objects(in name: String, includingTokens: Bool) async throws -> ReplicatedObjects {
    var objects = ReplicatedObjects()
    var lists = [(ReplicatedObjects.Kind.policy, "policies", "Name"), (.role, "roles", "Name")]
    if includingTokens { lists.append((.token, "tokens", "AccessorID")) }
    for (kind, route, key) in lists {
      guard let shown = try await list("/v1/acl/\(route)", in: name) else { continue }
      objects.set(
        kind,
        shown.filter { $0["Local"] != true }.map {
          .init($0[key]?.string ?? "", $0["Hash"]?.string ?? "", index: $0["ModifyIndex"]?.uint ?? 0)
        })
    }
    if let shown = try await list("/v1/connect/intentions", in: name) {
      objects.set(shown.compactMap { try? Intention(json: KnownFields($0, Intention.self).value.prettyText.utf8) })
    }
    let roots = try await reader.read(APIRequest(get: "/v1/connect/ca/roots", in: name)).outcome.value["Roots"]
    if let root = roots?.array?.first(where: { $0["Active"] == true }) {
      objects.setActiveRoot(root["ID"]?.string ?? "", index: root["ModifyIndex"]?.uint ?? 0)
    }
    var entries: [ReplicatedObjects.Version] = []
    for kind in ReplicatedObjects.entryKinds {
      guard let list = try await list("/v1/config/\(kind.rawValue)", in: name) else { return objects }
      for shown in list {
        guard let entry = try? ConfigEntry(body: KnownFields(shown, kind.type).value) else { continue }
        entries.append(.init(entry, index: shown["ModifyIndex"]?.uint ?? 0))
      }
    }
    objects.set(.configEntry, entries)
    return objects
  }

  /// Empty if the release lacks the route; nil if the feature is disabled, or the list could not be read in full.
  private mutating func list(_ path: String, in name: String) async throws -> [Dynamic]? {
    switch try await reader.read(APIRequest(get: path, in: name)).outcome {
    case .value(let list, isFiltered: false): return list.array ?? []
    case .absent: return []
    case .disabled: return nil
    case .value, .denied, .failed:
      unread.insert(name)
      return nil
    }
  }
}

extension APIRequest {
  /// - Parameter datacenter: "" for the agent's own.
  init(get path: String, in datacenter: String) {
    self.init("GET", path)
    if !datacenter.isEmpty { add("dc", datacenter) }
  }
}

extension Finding {
  /// The finding, as the report about another datacenter shows it.
  func `in`(datacenter: String) -> Finding {
    var finding = self
    finding.text = "In \(datacenter): \(text)"
    return finding
  }
}
