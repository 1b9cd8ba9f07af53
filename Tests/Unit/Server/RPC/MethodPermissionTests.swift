@testable import ProconsulSubjects
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulTestIsolation
import ProconsulTestSupport
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulCA
@testable import ProconsulComparison
@testable import ProconsulEnrollment
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulMeshRules
@testable import ProconsulOperator
@testable import ProconsulPeering
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// Every method of the server port without a token, with one that may do everything but what the method needs, and with one
/// that may do just that. The table has to know every method: one that is missing fails the suite.
@Suite(.exclusive) struct MethodPermissionTests {
  private enum Refusal {
    case denied
    /// The response omits what the token may not see, and says so unless the caller is anonymous.
    case hidden
    /// The same without a word.
    case silent
    case silentUnlessAnonymous
    /// The answer itself tells it.
    case told
  }

  private struct Case: Sendable {
    let body: @Sendable (RightsWorld, _ token: String) -> [UInt8]
    let needs: [Permission]
    let refusal: Refusal
    /// What only those see who may.
    var secret = "secret"
    /// The error that even they get.
    var failure = ""
    /// Whether they may get some error that is no refusal.
    var mayFail = false
    /// Those of `needs` that a change takes because of whose record it meets, and not because of what the request says is its
    /// own; nil for what changes nothing.
    var meets: [Permission]?
  }

  /// Methods whose changes are about what the request names, and about nothing else.
  private static let changesOnlyWhatItNames: Set = [
    "Catalog.Deregister", "Catalog.Maintenance", "Coordinate.Update", "KVS.Apply", "KVS.SetExpiring", "KVS.Rollback",
    "KVS.PurgeHistory",
    "Session.Apply", "Session.Renew", "ACL.TokenSet",
    "ACL.TokenClone", "ACL.TokenDelete", "ACL.PolicySet", "ACL.PolicyDelete", "ACL.RoleSet", "ACL.RoleDelete",
    "ACL.AuthMethodSet", "ACL.AuthMethodDelete", "ACL.BindingRuleSet", "ACL.BindingRuleDelete",
    "ConnectCA.ConfigurationSet", "ConnectCA.SignIntermediate", "ConnectCA.Rotate",
    "ConfigEntry.Apply", "ConfigEntry.Delete", "ConfigEntry.ApplyAll", "ConfigEntry.Rollback", "ACL.PolicyRollback",
    "Intention.Apply",
    "Operator.AutopilotSetConfiguration", "Operator.ThrottleApply", "ACL.TokenRecord", "Intention.AuditReport",
    "Intention.AuditAllow", "Intention.AuditBlindSpot", "Internal.AssignManualServiceVIPs",
    "FederationState.Apply", "Operator.AcceptCluster",
    "Operator.CompareStates", "Operator.FinishUpgrade", "Namespace.Write", "Namespace.Delete", "Partition.Write",
    "Partition.Delete",
    "Partition.RotateKey", "Enrollment.Enable", "Enrollment.ChangeKeys", "Enrollment.Expel",
    "Enrollment.JoinTokenCreate", "Enrollment.JoinTokenRevoke",
  ]

  private static func read<Query: ReadQuery>(
    _ needs: [Permission], _ refusal: Refusal = .hidden, secret: String = "secret",
    _ query: @escaping @Sendable (RightsWorld) -> Query
  ) -> (String, Case?) {
    (
      Query.method,
      Case(
        body: { world, token in
          var request = query(world).request
          request.options.token = token
          return request.messagePack
        }, needs: needs, refusal: refusal, secret: secret)
    )
  }

  private static func write<Request: WriteRequest>(
    _ needs: [Permission], _ refusal: Refusal = .denied, failure: String = "", mayFail: Bool = false,
    meets: [Permission] = [],
    _ request: @escaping @Sendable (RightsWorld) -> Request
  ) -> (String, Case?) {
    (
      Request.method,
      Case(
        body: { world, token in
          var request = request(world).request
          request.token = token
          return request.messagePack
        }, needs: needs, refusal: refusal, failure: failure, mayFail: mayFail, meets: meets)
    )
  }

  private static func plain<Request: RPCReadRequest>(
    _ method: String, _ needs: [Permission], _ request: Request, mayFail: Bool = false
  ) -> (String, Case?) {
    (
      method,
      Case(
        body: { _, token in
          var request = request
          request.options.token = token
          return request.messagePack
        }, needs: needs, refusal: .denied, mayFail: mayFail)
    )
  }

  private static func keyring(_ operation: String) -> KeyringRequest {
    var request = KeyringRequest()
    request.operation = operation
    return request
  }

  private static var event: EventFireRequest {
    var request = EventFireRequest()
    request.name = "secret"
    return request
  }

  /// Needs no permission, or checks none of its own.
  private static func open(_ method: String) -> (String, Case?) { (method, nil) }

  /// A token that may see one end of an intention sees what is between the two.
  private static let ends: [Permission] = [.intentionRead("secret"), .intentionRead("any")]
  private static let instance: [Permission] = [.nodeRead("secret"), .serviceRead("secret")]

  private static let table: [(String, Case?)] = [
    open("Status.Ping"), open("Status.Leader"), open("Status.Peers"), open("Status.RaftStats"),
    open("Operator.StateHashes"),
    open("Catalog.ListDatacenters"), open("Coordinate.ListDatacenters"),
    // An introduction is what it asks for, in place of a token.
    open("AutoConfig.InitialConfiguration"),
    write([.nodeWrite("new")]) { _ in
      var request = RegisterRequest()
      (request.node, request.address) = ("new", "192.0.2.1")
      return CatalogRegister(request)
    },
    write([.nodeWrite("gone")]) { _ in
      var request = DeregisterRequest()
      request.node = "gone"
      return CatalogDeregister(request)
    },
    read([.nodeRead("secret")]) { _ in CatalogNodes() },
    read([.serviceRead("secret")]) { _ in CatalogServices() },
    read([.serviceRead("secret")]) { _ in CatalogServiceList() },
    read(instance) { _ in CatalogServiceNodes(service: "secret") },
    read(instance) { _ in CatalogNodeServices(node: "secret") },
    read(instance) { _ in CatalogNodeServiceList(node: "secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in VirtualIPForService(service: "secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in CatalogGatewayServices(gateway: "secret") },
    write([.meshWrite]) { _ in ManualVirtualIPAssignment(service: "secret", addresses: ["192.0.2.5"]) },
    read([.nodeRead("secret")]) { _ in CatalogByAddress(address: RightsWorld.address) },
    read(instance) { _ in HealthServiceNodes(service: "secret") },
    read([.serviceRead("secret")], .denied) { _ in ImportingPartitions(service: "secret") },
    // These need partitions, as in Tests/integration/tenancy/test_partition_mesh.py.
    open("Health.GroupServiceNodes"), open("Internal.ExportingPartitions"),
    read([.nodeRead("secret")]) { _ in HealthNodeChecks(node: "secret") },
    read([.nodeRead("secret")]) { _ in HealthChecksInState(status: "any") },
    read([.nodeRead("secret")]) { _ in HealthProblems() },
    // The check is the node's: of the service there is none.
    read([.nodeRead("secret")], .silent, secret: "") { _ in HealthServiceChecks(service: "secret") },
    read([.nodeRead("secret")]) { _ in CoordinateNodes() },
    read([.nodeRead("secret")], .denied) { _ in CoordinateNode(node: "secret") },
    write([.nodeWrite("secret")]) { _ in CoordinateUpdate(RightsWorld.coordinate) },
    read(instance) { _ in NodeDetailsList() },
    read(instance) { _ in NodeDetailsQuery(node: "secret") },
    read(instance) { _ in ServiceDump() },
    read(instance) { _ in HealthOfServices() },
    read([.nodeRead("secret")], .silent) { _ in CatalogListContents() },
    read([.nodeRead("secret")], .silent) { _ in CatalogListChanges() },
    read([.nodeRead("secret")], .silent) { _ in CatalogTimeline() },
    write([.nodeWrite("secret")]) { _ in
      var change = CatalogMaintenance()
      change.node = "secret"
      return change
    },
    read([.keyRead("secret")], .denied) { _ in KVGet(key: "secret") },
    read([.keyRead("secret")]) { _ in KVList(prefix: "") },
    read([.keyRead("secret")]) { _ in KVKeys(prefix: "", separator: "") },
    write([.keyWrite("other")]) { _ in KVApply(.set, entry("other")) },
    write([.keyWritePrefix("oth")]) { _ in KVApply(.deleteTree, entry("oth")) },
    read([.keyRead("secret")], .silentUnlessAnonymous) { _ in KVListChanges(prefix: "", after: 0) },
    read([.keyRead("secret")], .denied) { _ in KVListVersions(KeySelection("secret", isPrefix: false)) },
    read([.keyRead("secret")], .denied) { _ in KVListPage(KeySelection("secret", isPrefix: false), at: nil) },
    write([.keyWrite("other")], failure: "a key with a TTL needs every server") { _ in
      var write = KVSetExpiring()
      write.entry = entry("other")
      write.timeToLive = .hours(1)
      return write
    },
    write([.keyWrite("other")]) { _ in KVRollback(KeySelection("other", isPrefix: false), to: 1) },
    write([.keyWrite("other")]) { _ in KVPurge(KeySelection("other", isPrefix: false)) },
    write([.keyWritePrefix("oth")]) { _ in KVPurge(KeySelection("oth", isPrefix: true)) },
    read([.sessionRead("secret")]) { SessionGet(id: $0.session) },
    read([.sessionRead("secret")]) { _ in SessionList() },
    read([.sessionRead("secret")]) { _ in NodeSessions(node: "secret") },
    write([.sessionWrite("secret")]) { SessionRenew(id: $0.session) },
    write([.sessionWrite("secret")]) { _ in
      var session = Session()
      session.node = "secret"
      return SessionCreate(session)
    },
    read([.keyRead("secret")]) { _ in TxnRead([operation("get", "secret")]) },
    write([.keyWrite("other")], .told) { _ in TxnApply([operation("set", "other")]) },
    read([.queryRead("secret")]) { _ in PreparedQueryList() },
    read([.queryRead("secret")], .denied) { PreparedQueryGet(id: $0.query) },
    read([.queryRead("secret")], .denied) { _ in PreparedQueryExplain("secret", agent: QuerySource()) },
    read(instance, secret: RightsWorld.address) { _ in
      PreparedQueryExecute("secret", agent: QuerySource(), source: QuerySource(), datacenter: "dc1")
    },
    read(instance, secret: RightsWorld.address) { _ in
      var query = PreparedQuery()
      query.service.service = "secret"
      return PreparedQueryExecuteRemote(query, limit: 0, connect: false)
    },
    write([.queryWrite("secret")]) { world in
      var query = PreparedQuery()
      (query.id, query.name) = (world.query, "secret")
      query.service.service = "secret"
      return PreparedQueryApply(.update, query)
    },
    // Makes the first token, when there is none that could be asked for.
    open("ACL.BootstrapTokens"),
    // A token's own policies and roles: see below.
    open("ACL.PolicyResolve"), open("ACL.RoleResolve"),
    // What the token of the request may do; how far a datacenter has followed another.
    open("ACL.Authorize"), open("ACL.ReplicationStatus"),
    write([.aclWrite]) { _ in TokenSet(ACLToken(), creates: true) },
    write([.aclWrite]) { TokenClone(accessor: $0.token, description: "new") },
    write([.aclWrite]) { _ in TokenDelete(accessor: Identifier.random(), requester: Secret()) },
    write([.aclWrite]) { _ in
      var policy = ACLPolicy()
      policy.name = Identifier.random()
      return PolicySet(policy)
    },
    write([.aclWrite]) { _ in PolicyDelete(id: Identifier.random()) },
    write([.aclWrite]) { world in
      var role = ACLRole()
      role.name = Identifier.random()
      role.policies = [ACLLink(id: world.policy)]
      return RoleSet(role)
    },
    write([.aclWrite]) { _ in RoleDelete(id: Identifier.random()) },
    read([.aclRead], .denied) { TokenRead(.accessor($0.token), datacenter: "dc1") },
    read([.aclRead], .denied) { _ in TokenList(.all) },
    read([.aclRead], .denied) { TokenBatchRead([$0.token]) },
    read([.aclRead], .denied) { PolicyBatchRead([$0.policy]) },
    read([.aclRead], .denied) { RoleBatchRead([$0.role]) },
    read([.aclRead], .denied) { PolicyRead(id: $0.policy) },
    read([.aclRead], .denied) { _ in PolicyList() },
    read([.aclRead], .denied) { RoleRead(id: $0.role) },
    read([.aclRead], .denied) { _ in RoleList(policy: "") },
    // Authorized by proof of identity, or by the token that is being deleted.
    open("ACL.Login"), open("ACL.Logout"), open("ACL.OIDCAuthURL"), open("ACL.OIDCCallback"),
    write([.aclWrite], mayFail: true) { _ in AuthMethodSet(ACLAuthMethod()) },
    write([.aclWrite], mayFail: true) { _ in AuthMethodDelete(name: "none") },
    write([.aclWrite], mayFail: true) { _ in BindingRuleSet(ACLBindingRule()) },
    write([.aclWrite], mayFail: true) { _ in BindingRuleDelete(id: Identifier.random()) },
    read([.aclRead], .denied) { _ in AuthMethodRead(name: "none") },
    read([.aclRead], .denied) { _ in AuthMethodList() },
    read([.aclRead], .denied) { _ in BindingRuleRead(id: Identifier.random()) },
    read([.aclRead], .denied) { _ in BindingRuleList() },
    // Everybody has to know whom to trust. What a certificate needs depends on whose it is: see the tests of the authority.
    open("ConnectCA.Roots"), open("ConnectCA.Sign"),
    read([.operatorWrite], .denied, secret: "") { _ in ConnectCAConfigurationGet() },
    write([.operatorWrite], mayFail: true) { _ in ConnectCAConfigurationSet(CAConfiguration()) },
    write([.operatorWrite], mayFail: true) { _ in ConnectCASignIntermediate(signingRequest: "") },
    write([.operatorWrite], mayFail: true) { _ in ConnectCARotate() },
    read([.serviceRead("secret")], .denied) { _ in ConfigEntryGet(.serviceDefaults, "secret") },
    read([.serviceRead("secret")], .silent) { _ in ConfigEntryList(.serviceDefaults) },
    read([.serviceRead("secret")], .silent) { _ in ConfigEntryListAll([.serviceDefaults]) },
    write([.serviceWrite("secret")]) { _ in ConfigEntryApply(ConfigEntry(ServiceDefaults(name: "secret"))) },
    write([.meshWrite]) { _ in ConfigEntryApply(ConfigEntry(MeshDefaults())) },
    write([.serviceWrite("absent")]) { _ in ConfigEntryDelete(.serviceDefaults, "absent") },
    write([.serviceWrite("new")]) { _ in
      var apply = ConfigApply()
      apply.body = Bytes(Array(#"{"Entries": [{"Kind": "service-defaults", "Name": "new"}]}"#.utf8))
      return apply
    },
    write([.serviceWrite("new")]) { _ in
      var rollback = ConfigRollback()
      (rollback.selection.kind, rollback.selection.name, rollback.index) = ("service-defaults", "new", 1)
      return rollback
    },
    read([.serviceRead("secret")], .denied) { _ in
      var query = ConfigListChanges()
      (query.selection.kind, query.selection.name) = ("service-defaults", "secret")
      return query
    },
    write([.aclWrite]) { _ in PolicyRollback() },
    read([.serviceRead("secret")], .denied, secret: "") { _ in ServiceConfigurationGet("secret") },
    read([.serviceRead("secret")], .denied) { _ in DiscoveryChainGet("secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in IntentionUpstreams(service: "secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in IntentionDestinations(service: "secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in ServiceGateways(service: "secret", kind: "") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in ServiceTopologyGet("secret", kind: "") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in GatewayServiceDump(gateway: "secret") },
    read([.serviceRead("secret")], .denied, secret: "") { _ in GatewayIntentions(gateway: "secret") },
    // These only filter their results, and there are no peers here.
    open("Internal.PeeredUpstreams"), open("Internal.ExportedPeeredServices"), open("Internal.ExportedServicesForPeer"),
    read([.meshRead], .denied, secret: "") { _ in ResolvedExportedServices() },
    read(ends) { _ in IntentionList() },
    read(ends, .denied) { _ in
      IntentionGet(.ends(source: "any", destination: "secret"))
    },
    read([.intentionRead("secret")], .denied) { _ in IntentionMatch(["secret"], as: .destination) },
    read([.serviceRead("secret")], .denied, secret: "") { _ in IntentionCheck(source: "a", destination: "secret") },
    write([.intentionWrite("secret")]) { _ in
      var intention = Intention()
      (intention.sourceName, intention.destinationName, intention.action) = ("other", "secret", Intention.allow)
      return IntentionApply(.upsert, intention)
    },
    read([.operatorRead], .denied, secret: "") { _ in FederationStateGet(of: "dc3") },
    read([.operatorRead], .denied, secret: "") { _ in FederationStateList() },
    read(instance) { _ in FederationGateways() },
    write([.operatorWrite]) { _ in
      var state = FederationState()
      state.datacenter = "dc4"
      return FederationStateApply(.upsert, state)
    },
    read([.operatorRead], .denied, secret: "") { _ in UsageQuery(datacenter: "dc1") },
    read([.operatorRead], .denied, secret: "") { _ in AutopilotGetConfiguration() },
    write([.operatorWrite]) { _ in AutopilotSetConfiguration(AutopilotConfiguration()) },
    write([.operatorWrite]) { _ in CompareStates() },
    write([.operatorWrite], failure: "the data format stays") { _ in UpgradeFinish() },
    write([.operatorWrite]) { _ in ClusterAcceptance() },
    read([.operatorRead], .denied, secret: "") { _ in ThrottleList() },
    // Whoever knows a secret may say that it was used. `RoutePermissionTests` has the filtering of audited calls.
    open("ACL.TokenUseReport"), open("ACL.RecordingReport"), open("ACL.RecordingCheck"), open("Intention.AuditList"),
    read([.aclRead], .denied, secret: "") { _ in TokenUseList() },
    read([.aclRead], .denied, secret: "") { RecordingRead(accessor: $0.token) },
    write([.aclWrite], failure: "needs every server") { world in
      var write = TokenRecord()
      write.accessor = world.token
      return write
    },
    write([.serviceWrite("secret")], failure: "needs every server") { _ in
      AuditedCallReport(calls: [AuditedCall(from: ServiceName("a"), to: ServiceName("secret"))])
    },
    write([.serviceWrite("secret")], failure: "needs every server") { _ in
      BlindSpotReport(spot: AuditBlindSpot(.openConnections, of: ServiceName("secret"), now: Timestamp()))
    },
    write([.intentionWrite("secret")]) { _ in
      AuditedCallAllow(call: AuditedCall(from: ServiceName("a"), to: ServiceName("secret")))
    },
    write([.operatorWrite]) { _ in
      var write = ThrottleApply()
      write.throttle.address = "192.0.2.1"
      write.deletes = true
      return write
    },
    plain("Operator.RaftGetConfiguration", [.operatorRead], DCSpecificRequest()),
    read([.operatorRead], .denied) { _ in NamespaceList(isComplete: true) },
    read([.operatorRead], .silent) { _ in NamespaceRead(name: "secret") },
    write([.operatorWrite], failure: "tenancy.enabled") { _ in NamespaceWrite(namespace: Namespace(name: "secret")) },
    write([.operatorWrite]) { _ in NamespaceDelete(name: "secret") },
    read([.operatorRead], .silent) { _ in PartitionList() },
    read([.operatorRead], .silent) { _ in PartitionRead(name: "secret") },
    read([.nodeWrite("secret")], .denied) { _ in PartitionGossipKey(node: "secret") },
    write([.operatorWrite], failure: "tenancy.enabled") { _ in PartitionWrite(partition: Partition(name: "secret")) },
    write([.operatorWrite]) { _ in PartitionDelete(name: "secret") },
    write([.operatorWrite], failure: "gossip key of its own") { _ in PartitionKeyRotate(name: "secret") },
    // A machine may have no token yet. `AdmissionTests` has the secrets that the last two ask for instead.
    open(EnrollmentRevision.method), open(RevisionAcknowledge.method), open(MachineAdmit.method),
    read([.operatorRead], .denied, secret: "") { _ in EnrollmentStatusGet() },
    read([.operatorRead], .denied, secret: "") { _ in MachineList() },
    read([.operatorRead], .denied, secret: "") { _ in JoinTokenList() },
    write([.operatorWrite, .aclWrite], failure: "does not use enrollment") { _ in EnrollmentEnable() },
    write([.operatorWrite, .aclWrite], failure: "does not use enrollment") { _ in KeyChangeBegin() },
    write([.operatorWrite, .aclWrite], failure: "does not use enrollment") { _ in JoinTokenCreate() },
    write([.operatorWrite, .aclWrite], failure: "does not use enrollment") { _ in JoinTokenRevoke() },
    write([.operatorWrite, .aclWrite], failure: "does not use enrollment") { _ in
      var write = MachineExpel()
      write.order.nodes = ["secret"]
      return write
    },
    open(DeletedNamespaces.method), open(NamespaceIdentity.method),
    plain("Operator.ServerHealth", [.operatorRead], DCSpecificRequest()),
    plain("Operator.AutopilotState", [.operatorRead], DCSpecificRequest()),
    // There is no gossip in these tests.
    plain("Internal.KeyringOperation", [.keyringRead], keyring("list"), mayFail: true),
    plain("Internal.KeyringOperation", [.keyringWrite], keyring("install"), mayFail: true),
    plain("Internal.EventFire", [.eventWrite("secret")], event, mayFail: true),
    removal("Operator.RaftRemovePeerByID"), removal("Operator.RaftRemovePeerByAddress"),
    // These change what the others look at.
    write([.serviceWrite("own"), .serviceWrite("secret")], meets: [.serviceWrite("secret")]) { _ in
      var request = RegisterRequest()
      (request.node, request.skipNodeUpdate) = ("secret", true)
      request.service = proxy
      return CatalogRegister(request)
    },
    write([.serviceWrite("own"), .nodeWrite("secret")], meets: [.nodeWrite("secret")]) { _ in
      var request = RegisterRequest()
      (request.node, request.skipNodeUpdate) = ("secret", true)
      var service = NodeService()
      (service.id, service.service) = ("own", "own")
      request.service = service
      var check = HealthCheck()
      (check.checkID, check.serviceID) = ("secret", "own")
      request.checks = [check]
      return CatalogRegister(request)
    },
    write([.serviceWrite("own"), .serviceWrite("secret")], .told, meets: [.serviceWrite("secret")]) { _ in
      var op = TxnOp()
      op.service = Boxed(TxnServiceOp(.set, node: "secret", proxy))
      return TxnApply([op])
    },
    write([.queryWrite("other"), .queryWrite("secret")], meets: [.queryWrite("secret")]) { world in
      var query = PreparedQuery()
      (query.id, query.name) = (world.query, "other")
      query.service.service = "secret"
      return PreparedQueryApply(.update, query)
    },
  ]

  /// Clients of `secret` would come to it.
  private static var proxy: NodeService {
    var service = NodeService()
    (service.id, service.service, service.port) = ("own", "own", 1)
    service.kind = ServiceKind.connectProxy
    service.proxy.value.destinationServiceName = "secret"
    return service
  }

  private static func entry(_ key: String) -> KVEntry {
    var entry = KVEntry()
    entry.key = key
    return entry
  }

  private static func operation(_ verb: String, _ key: String) -> TxnOp {
    var op = TxnOp()
    var kv = TxnKVOp()
    (kv.verb, kv.dirEnt.key) = (verb, key)
    op.kv = kv
    return op
  }

  private static func removal(_ method: String) -> (String, Case?) {
    (
      method,
      Case(
        body: { _, token in
          var request = RaftRemovePeerRequest()
          (request.id, request.token) = ("nobody", token)
          return request.messagePack
        }, needs: [.operatorWrite], refusal: .denied, failure: "was not found")
    )
  }

  // MARK: the walk

  private struct Answer {
    var text = ""
    var error = ""
    /// Whether it says that something is missing in it.
    var isFiltered = false
  }

  /// `ResultsFilteredByACLs: true` in MessagePack.
  private static let filtered = Array("ResultsFilteredByACLs".utf8) + [0xc3]

  private func answer(_ server: TestServer, _ method: String, _ body: [UInt8]) async -> Answer {
    do {
      let bytes = try await server.client.call(method, body, to: server.address, on: server.loop)
      let text = String(decoding: bytes.map { (0x20..<0x7f).contains($0) ? $0 : 0x2e }, as: UTF8.self)
      return Answer(text: text, isFiltered: bytes.firstRange(of: Self.filtered) != nil)
    } catch {
      return Answer(error: "\(error)")
    }
  }

  @Test func everyMethodThatChangesSomethingSaysWhoseRecordsItMayMeet() {
    for (method, items) in Dictionary(grouping: Self.table, by: \.0) {
      let meets = items.compactMap { $0.1?.meets }
      if meets.isEmpty { continue }
      #expect(Self.changesOnlyWhatItNames.contains(method) != meets.contains { !$0.isEmpty }, "\(method)")
    }
  }

  @Test func onlyATokenWithThePermissionGetsThrough() async throws {
    let server = try await TestServer(
      accessControl: RightsWorld.settings,
      coordinatePeriod: GoDuration(nanoseconds: 20_000_000), authority: AuthoritySettings())
    let world = try await RightsWorld(server)
    let (names, known) = (Set(server.methods.names), Set(Self.table.map(\.0)))
    #expect(names.subtracting(known) == [] && known.subtracting(names) == [])
    for (method, item) in Self.table {
      guard let item else { continue }
      let others = try await world.token(RightsWorld.all(but: item.needs))
      var tokens = ["", others]
      if let meets = item.meets, !meets.isEmpty {
        tokens.append(try await world.token(RightsWorld.only(item.needs.filter { !meets.contains($0) })))
      }
      for token in tokens {
        let answer = await answer(server, method, item.body(world, token))
        let what: Comment = "\(method) with \(token.isEmpty ? "no token" : "all other permissions"): \(answer)"
        switch item.refusal {
        case .denied: #expect(answer.error.contains("Permission denied"), what)
        case .told: #expect(answer.text.contains("Permission denied"), what)
        case .silent: #expect(answer.error.isEmpty, what)
        case .silentUnlessAnonymous:
          #expect(token.isEmpty ? answer.error.contains("Permission denied") : answer.error.isEmpty, what)
        case .hidden:
          #expect(answer.error.isEmpty && !answer.text.contains(item.secret), what)
          #expect(answer.isFiltered == !token.isEmpty, what)
        }
      }
      let unknown = await answer(server, method, item.body(world, "99999999-0000-0000-0000-000000000000"))
      #expect(unknown.error.contains("ACL not found"), "\(method): \(unknown)")
      let exact = try await world.token(RightsWorld.only(item.needs))
      let found = await answer(server, method, item.body(world, exact))
      let what: Comment = "\(method) with the permission: \(found)"
      if item.mayFail {
        #expect(!found.error.contains("Permission denied") && !found.error.contains("ACL not found"), what)
      } else {
        #expect(item.failure.isEmpty ? found.error.isEmpty : found.error.contains(item.failure), what)
      }
      #expect(!found.text.contains("Permission denied"), what)
      if item.refusal == .hidden { #expect(found.text.contains(item.secret), what) }
    }
    await server.stop()
  }
}
