import ProconsulSystem
import ConsulClient
import Model
import ProconsulAgent

/// The namespace and the partition that a flag, an environment variable or a file names. Where a name is nil, the
/// token and the agent determine it.
struct NamedScope: Sendable, Hashable {
  var namespace: String?
  var partition: String?

  /// An empty name counts as none.
  init(namespace: String? = nil, partition: String? = nil) {
    self.namespace = namespace?.isEmpty == false ? namespace?.folded : nil
    self.partition = partition?.isEmpty == false ? partition?.folded : nil
  }

  /// Reads the `Namespace` and `Partition` fields of a record in a file.
  init(membersOf record: Dynamic) {
    func member(_ name: String) -> String? { record.object?.first { $0.key.isSameName(as: name) }?.value.string }
    self.init(namespace: member("Namespace"), partition: member("Partition"))
  }
}

/// How a command treats a namespace or partition that does not exist, or that its token cannot see.
enum ScopeCheck {
  case refuses
  /// The command can read services that are exported from that scope, so it rejects only a name that is known not to
  /// exist.
  case readsExports
  /// No check. The command may run before the namespace exists, after its deletion, or without a token.
  case none
}

// The namespace and partition that a command acts in. A flag overrides the environment, a file must agree with both,
// and the token determines whatever is not named.
extension Invocation {
  private static let checkTimeout = Duration.seconds(2)

  var namedScope: NamedScope {
    NamedScope(
      namespace: fileScope.namespace ?? self[ClientFlags.namespace] ?? environment.all["CONSUL_NAMESPACE"],
      partition: fileScope.partition ?? self[ClientFlags.partition] ?? environment.all["CONSUL_PARTITION"])
  }

  /// A copy of this invocation that acts in the scope that a file names.
  ///
  /// - Throws: if the file contradicts a flag or the environment, or names a scope that does not exist.
  func within(file: NamedScope, _ check: ScopeCheck = .refuses) async throws -> Invocation {
    for (flag, path) in [(ClientFlags.namespace, \NamedScope.namespace), (ClientFlags.partition, \.partition)] {
      guard let own = file[keyPath: path], let given = namedScope[keyPath: path], own != given, given != "*" else {
        continue
      }
      // Intentions whose destination is all namespaces are stored in the default namespace.
      if own == "*", given == Scope.defaultName { continue }
      let source = self[flag] == nil ? "CONSUL_\(flag.name.uppercased())" : "-\(flag.name)"
      throw CommandFailure(
        "The file names the \(flag.name) \(own.goQuoted), but \(source) names \(given.goQuoted): remove one of them")
    }
    var placed = self
    placed.fileScope = file
    if placed.namedScope == namedScope { return placed }
    // Agents without tenancy accept "default" in a file, but not as a parameter.
    if Scope(namespace: file.namespace ?? "", partition: file.partition ?? "").isDefault, try await !hasTenancy() {
      return self
    }
    try await placed.checkScope(check)
    return placed
  }

  /// One client for each record's scope, in the order of `scopes`; see `within(file:)`.
  func clients(forRecordsIn scopes: [NamedScope], _ check: ScopeCheck = .refuses) async throws -> [ConsulClient] {
    let usual = try client()
    var clients: [NamedScope: ConsulClient] = [:]
    for scope in scopes where clients[scope] == nil {
      let named = try await within(file: scope, check).namedScope
      clients[scope] = usual.inNamespace(named.namespace ?? "").inPartition(named.partition ?? "")
    }
    precondition(scopes.allSatisfy { clients[$0] != nil }, "every record must have a client for its own scope")
    return scopes.map { clients[$0] ?? usual }
  }

  /// Fails for a namespace or partition that the servers do not know. If the servers are unreachable, the check
  /// passes, and the command's own request reports any error.
  func checkScope(_ check: ScopeCheck, includesNamespace: Bool = true) async throws {
    let named = namedScope
    let names = [
      (ClientFlags.partition, named.partition), (ClientFlags.namespace, includesNamespace ? named.namespace : nil),
    ]
    for case (let flag, let name?) in names where check != .none && name != Scope.defaultName && name != "*" {
      guard let client = try? impatientClient(Self.checkTimeout), await client.lacks(flag.name, named: name) else {
        continue
      }
      let text = "There is no \(flag.name) \(name.goQuoted)"
      if await client.seesAllTenants() { throw CommandFailure(text) }
      if check == .readsExports { return }
      throw CommandFailure(
        "\(MatchedPhrase.permissionDenied): the token has no permission in the \(flag.name) \(name.goQuoted), "
          + "or it does not exist"
      )
    }
  }

  /// Warns about unknown scopes at the other end of an export or an intention. This is not an error, because they may
  /// be created later.
  func warn(ofUnknownScopes scopes: [NamedScope]) async {
    for scope in Set(scopes) where scope != NamedScope() {
      var placed = self
      placed.fileScope = scope
      do { try await placed.checkScope(.readsExports, includesNamespace: scope.namespace != nil) } catch {
        console.warn(describe(error))
      }
    }
  }

  func hasTenancy() async throws -> Bool { try await quietClient().hasTenancy() }

  /// The scope that the agent applies to this command's requests; nil if the agent has no tenancy.
  func resolvedScope() async throws -> Scope? {
    guard try await hasTenancy() else { return nil }
    let client = try quietClient()
    let own = (try? await client.inNamespace("").inPartition("").acl.ownToken(queryOptions))?.scope ?? .default
    var agent = Scope.default
    if namedScope.partition == nil, own.isDefaultPartition {
      agent = try await client.namespaces.list(queryOptions).value.first?.parent ?? .default
    }
    return Scope(namespace: namedScope.namespace, partition: namedScope.partition, token: own, agent: agent)
  }

  /// A copy of this invocation that covers all namespaces, unless the user named one. Commands that summarise use it.
  func acrossNamespaces() async throws -> Invocation {
    guard namedScope.namespace == nil, try await hasTenancy() else { return self }
    var wide = self
    wide.fileScope.namespace = "*"
    return wide
  }

  /// One invocation for each partition that the token can see, unless the user named a namespace or partition.
  func acrossPartitions() async throws -> [Invocation] {
    let wide = try await acrossNamespaces()
    guard wide.namedScope == NamedScope(namespace: "*") else { return [wide] }
    let all = try await quietClient().partitions.list(queryOptions).value.map { partition in
      var one = wide
      one.fileScope.partition = partition.name
      return one
    }
    return all.isEmpty ? [wide] : all
  }

  /// Warns that a list omits other namespaces or partitions, unless the user chose the scope.
  ///
  /// - Parameter isAboutAgent: whether the list comes from the agent itself, which knows only its own partition.
  func noteOtherScopes(isAboutAgent: Bool = false) async {
    guard namedScope.namespace ?? "*" == "*", let client = try? impatientClient(Self.checkTimeout),
      (try? await hasTenancy()) == true,
      let namespaces = try? await client.namespaces.list(queryOptions).value, let scope = try? await resolvedScope()
    else { return }
    if namedScope.namespace == nil, namespaces.count > 1 {
      console.warn("This covers only the namespace \(scope.namespace.goQuoted); add -namespace to select another")
    }
    if namedScope.partition == nil, let all = try? await client.partitions.list(queryOptions).value, all.count > 1 {
      let remedy = isAboutAgent ? "for another, ask one of its agents" : "add -partition for another"
      console.warn("This covers only the partition \(scope.partition.goQuoted); \(remedy)")
    }
  }

  /// Rejects any name but the default, for commands that support only the default namespace or the default partition.
  func requireDefault(_ path: KeyPath<NamedScope, String?>) throws {
    guard let name = namedScope[keyPath: path], name != Scope.defaultName else { return }
    throw CommandFailure("This command works only in \"default\", but the environment names \(name.goQuoted)")
  }

  /// Rejects a partition other than the agent's. Commands about the agent's node or gossip pool need this check,
  /// because their routes ignore the partition.
  func requirePartitionOfAgent() async throws {
    guard namedScope.partition != nil,
      let response = try? await quietClient().send(APIRequest("GET", "/v1/agent/checks"))
    else { return }
    if response.status == 400 { throw CommandFailure(response.text.trimmed) }
  }
}

extension ConsulClient {
  func hasTenancy() async throws -> Bool {
    try await inNamespace("").inPartition("").send(APIRequest("OPTIONS", "/v1/namespaces")).status == 200
  }

  /// Whether a namespace or partition is not found. The leader must confirm a 404, because a follower may not know a
  /// new name yet.
  fileprivate func lacks(_ kind: String, named name: String) async -> Bool {
    checkInvariant(kind == "namespace" || kind == "partition", "the kind must name a route for tenants")
    for allowsStale in [true, false] {
      var options = QueryOptions()
      options.allowStale = allowsStale
      let response = try? await send(APIRequest("GET", "/v1/\(kind)/\(name)", options))
      guard response?.status == 404, response?.header("X-Consul-Index") != nil else { return false }
    }
    return true
  }

  fileprivate func seesAllTenants() async -> Bool {
    let question = APIRequest(
      "POST", "/v1/internal/acl/authorize", body: Array(#"[{"Resource":"operator","Access":"read"}]"#.utf8))
    guard let response = try? await send(question) else { return false }
    return response.status == 401 || (try? response.json())?.array?.first?["Allow"] == true
  }
}
