import ConsulClient
import Model
import ProconsulServer

import struct ProconsulKernel.ReleaseNumber

/// Reads a datacenter and those that are federated with it part by part, and passes each part to its rules. Whatever it cannot read in full becomes a finding, too.
struct PreflightSurvey {
  private typealias Area = PreflightArea

  /// The first release of Consul that tells when it has filtered a list.
  private static let firstFilterHeader = ReleaseNumber(1, 11)
  private static let tokenRemedy =
    "Run it again with a token that has only the policy global-management."

  private var reader: PacedReader
  private let hasToken: Bool
  /// Another datacenter that is being examined through the agent; "" for the agent's own.
  private var datacenter = ""
  private var report = PreflightReport()
  /// Whether a list is known to be complete unless the agent says otherwise.
  private var trustsLists = false

  init(_ reader: PacedReader, hasToken: Bool) {
    self.reader = reader
    self.hasToken = hasToken
  }

  /// - Throws: `CommandFailure` if no agent answers.
  mutating func run() async throws -> PreflightReport {
    let peers = try await raftPeers()
    try await examineMembers(peers: peers)
    let agent = try await examineAgent()
    try await examineData(agent, includingReplicated: true)
    try await examineFederation(agent)
    return report
  }

  /// - Parameter includingReplicated: whether to read the config entries and policies, too.
  private mutating func examineData(_ agent: Dynamic?, includingReplicated: Bool) async throws {
    // This list is never filtered.
    let peerings = try await read(.peerings, "cluster peerings", "/v1/peerings")?.array ?? []
    report.add(peerings.flatMap(EditionRules.findings(peering:)))
    try await examineEnterprise(
      askingProconsul: agent?["Member"]?["Tags"]?["build"]?.string?.contains("proconsul") == true)
    try await examineAuthority()
    if includingReplicated { try await examineConfigEntries() }
    try await examineServices()
    try await examineEach(.queries, "prepared queries", "/v1/query", CatalogRules.findings(query:))
    try await examineAccessControl(includingPolicies: includingReplicated)
    if agent?["DebugConfig"]?["DisableKVKeyValidation"]?.bool != true { try await examineKeys() }
  }

  // MARK: Other datacenters

  private mutating func examineFederation(_ agent: Dynamic?) async throws {
    // The agent's own datacenter comes first.
    let names = (try await read(.members, "datacenters", "/v1/catalog/datacenters")?.array ?? []).compactMap(\.string)
    report.otherDatacenters = Array(names.dropFirst())
    guard names.count > 1 else { return }
    var federation = FederationSurvey(reader, names, primary: agent?["DebugConfig"]?["PrimaryDatacenter"]?.string ?? "")
    report.add(try await federation.run())
    // Only servers are in the WAN pool.
    var pool = APIRequest("GET", "/v1/agent/members")
    pool.add("wan", "1")
    let servers = (try await reader.read(pool).outcome.value.array ?? []).map(ClusterMember.init(shown:))
    for name in report.otherDatacenters where federation.isReachable(name) {
      var other = self
      other.datacenter = name
      other.report = PreflightReport()
      try await other.examineServers(servers.filter { $0.datacenter == name })
      try await other.examineData(agent, includingReplicated: !federation.shareReplicatedData(name, names[0]))
      report.add(other.report.findings.map { $0.in(datacenter: name) })
    }
  }

  private mutating func examineServers(_ servers: [ClusterMember]) async throws {
    let peers = try await read(.members, "Raft status", "/v1/status/peers")?.array
    if let peers { report.add(MemberRules.findings(servers, raftPeers: peers.count)) }
    if try await read(.members, "Raft status", "/v1/status/leader") == "" { report.add([MemberRules.noLeader]) }
  }

  // MARK: Parts

  /// The number of servers; needs no token.
  private mutating func raftPeers() async throws -> Int {
    let cause: String
    switch try await get("/v1/status/peers") {
    case .value(.array(let peers), _): return peers.count
    case .value, .absent, .disabled: cause = "it does not answer like a Consul agent"
    case .denied: cause = "it blocks /v1/status/peers"
    case .failed(let reason, let quote): cause = reason + quote
    }
    throw CommandFailure("Error querying the agent: \(cause). Check -http-addr, and that the agent reaches a server.")
  }

  private mutating func examineMembers(peers: Int) async throws {
    let outcome = try await get("/v1/agent/members")
    var members: [ClusterMember] = []
    if case .value(let list, _) = outcome { members = (list.array ?? []).map(ClusterMember.init(shown:)) }
    trustsLists = try await listsAreTrustworthy(members)
    // Every agent is a member itself.
    _ = take(members.isEmpty && trustsLists ? .denied : outcome, .members, "gossip members", isList: true)
    report.examined[.members] = members.count
    report.add(MemberRules.findings(members, raftPeers: peers))
    let leader = take(try await get("/v1/status/leader"), .members, "Raft status")
    if leader == "" { report.add([MemberRules.noLeader]) }
  }

  /// Consul filters lists silently for anonymous requests, and before 1.11 for all.
  private mutating func listsAreTrustworthy(_ members: [ClusterMember]) async throws -> Bool {
    switch try await get("/v1/acl/token/self") {
    // Servers enforce ACLs even if a client agent has them turned off.
    case .disabled: return members.allSatisfy { $0.isClient || ["0", nil].contains($0.tags["acls"]) }
    case .absent, .denied, .failed: return false
    case .value(let token, _):
      let policies = (token["Policies"]?.array ?? []).map { $0["ID"]?.string ?? "" }
      let builtIn = policies.filter([ACLPolicy.managementID, ACLPolicy.readOnlyID].contains)
      // Any other policy may deny something.
      if !builtIn.isEmpty, builtIn == policies, token["Roles"]?.isEmptyValue != false { return true }
      guard hasToken, token["AccessorID"]?.string != ACLToken.anonymousAccessor else { return false }
      let releases = members.filter { $0.status == .alive }.map { $0.software?.consul ?? ReleaseNumber(0, 0) }
      return releases.min().map { $0 >= Self.firstFilterHeader } ?? false
    }
  }

  private mutating func examineAgent() async throws -> Dynamic? {
    guard let agent = try await read(.agent, "agent's configuration", "/v1/agent/self", isRequired: true) else {
      return nil
    }
    report.agent = agent["Config"]?["NodeName"]?.string ?? ""
    report.examined[.agent] = 1
    report.add(AgentRules.findings(agent))
    return agent
  }

  private mutating func examineEnterprise(askingProconsul: Bool) async throws {
    // Its own namespaces are no sign of Consul Enterprise.
    for feature in EditionRules.features where !(askingProconsul && feature.name == "namespaces") {
      guard let list = try await read(.enterprise, feature.name, feature.path) else { continue }
      report.add(EditionRules.findings(feature, list.array ?? []))
    }
  }

  private mutating func examineAuthority() async throws {
    if let configuration = try await read(.ca, "CA configuration", "/v1/connect/ca/configuration") {
      report.add(MeshRules.findings(caConfiguration: configuration))
    }
    let roots = try await read(.ca, "CA roots", "/v1/connect/ca/roots")?["Roots"]?.array ?? []
    report.examined[.ca] = roots.count
    report.add(roots.flatMap(MeshRules.findings(root:)))
  }

  private mutating func examineConfigEntries() async throws {
    for kind in MeshRules.entryKinds {
      try await examineEach(.configEntries, "config entries", "/v1/config/\(kind)", MeshRules.findings(entry:))
    }
  }

  private mutating func examineServices() async throws {
    let services = try await get("/v1/catalog/services")
    let names = take(services, .services, "services", isList: true, isRequired: true)?.object ?? DynamicObject()
    for (name, _) in names {
      try await examineEach(
        .services, "services", "/v1/health/service/\(name)", item: name, CatalogRules.findings(instance:))
    }
  }

  private mutating func examineKeys() async throws {
    let keys = take(try await get("/v1/kv/", "keys"), .kv, "keys", isList: true)?.array ?? []
    report.examined[.kv] = keys.count
    report.add(keys.compactMap(\.string).flatMap(CatalogRules.findings(key:)))
  }

  private mutating func examineAccessControl(includingPolicies: Bool) async throws {
    let tokens = try await read(.acl, "tokens", "/v1/acl/tokens")?.array ?? []
    report.add(tokens.flatMap(ACLRules.findings(token:)))
    let policies = try await read(.acl, "policies", "/v1/acl/policies")?.array ?? []
    let builtIn = [ACLPolicy.managementID, ACLPolicy.readOnlyID]
    for id in policies.compactMap({ $0["ID"]?.string }) where includingPolicies && !builtIn.contains(id) {
      guard let policy = try await read(.acl, "policies", "/v1/acl/policy/\(id)", item: id) else { continue }
      report.add(ACLRules.findings(policy: policy))
    }
    let methods = try await read(.acl, "auth methods", "/v1/acl/auth-methods")?.array ?? []
    let rules = try await read(.acl, "binding rules", "/v1/acl/binding-rules")?.array ?? []
    for name in methods.compactMap({ $0["Name"]?.string }) {
      guard let method = try await read(.acl, "auth methods", "/v1/acl/auth-method/\(name)", item: name) else {
        continue
      }
      report.add(ACLRules.findings(authMethod: method, bindingRules: rules.filter { $0["AuthMethod"]?.string == name }))
    }
    report.examined[.acl] = tokens.count + policies.count + methods.count + rules.count
  }

  // MARK: Reading

  private mutating func get(_ path: String, _ switches: String...) async throws -> PacedReader.Outcome {
    var request = APIRequest(get: path, in: datacenter)
    for name in switches { request.add(name) }
    return try await reader.read(request).outcome
  }

  /// Applies rules to each element of a list that ACLs may filter.
  private mutating func examineEach(
    _ area: Area, _ what: String, _ path: String, item: String? = nil, _ rules: (Dynamic) -> [Finding]
  ) async throws {
    let elements = take(try await get(path), area, what, item: item, isList: true)?.array ?? []
    report.examined[area, default: 0] += elements.count
    report.add(elements.flatMap(rules))
  }

  private mutating func read(
    _ area: Area, _ what: String, _ path: String, item: String? = nil, isRequired: Bool = false
  ) async throws -> Dynamic? {
    take(try await get(path), area, what, item: item, isRequired: isRequired)
  }

  /// What was read, after noting what was not.
  ///
  /// - Parameters:
  ///   - isList: whether ACLs remove elements instead of denying the request.
  ///   - isRequired: whether every agent has it.
  private mutating func take(
    _ outcome: PacedReader.Outcome, _ area: Area, _ what: String, item: String? = nil, isList: Bool = false,
    isRequired: Bool = false
  ) -> Dynamic? {
    func unchecked(_ text: String, remedy: String = Self.tokenRemedy, item: String? = nil) {
      report.add([Finding(.unknown, area, text, remedy: remedy, item: item)])
    }
    let uncertain = "Some \(what) may be hidden from this token; the agent does not tell."
    switch outcome {
    case .value(let value, let isFiltered):
      if isFiltered {
        unchecked("The token may not read all \(what).")
      } else if isList, !trustsLists {
        unchecked(uncertain)
      }
      return value
    case .absent where isRequired:
      unchecked("The agent does not serve the \(what).", remedy: "Ask an agent directly, without a proxy in between.")
    case .absent: if isList, !trustsLists { unchecked(uncertain) }
    case .disabled: break
    case .denied: unchecked("The token may not read the \(what).", item: item)
    case .failed(let reason, let quote):
      unchecked(
        "The \(what) could not be read: \(reason + quote)", remedy: "Run it again, with a lower -rate.", item: item)
    }
    return nil
  }
}
