import Model

/// All tables of the state. Copying takes a snapshot.
struct Tables: Sendable {
  var nodes = Table(Schemas.nodes)
  var services = Table(Schemas.services)
  var checks = Table(Schemas.checks)
  var kv = Table(Schemas.kv)
  var tombstones = Table(Schemas.tombstones)
  var sessions = Table(Schemas.sessions)
  var coordinates = Table(Schemas.coordinates)
  var preparedQueries = Table(Schemas.preparedQueries)
  var configEntries = Table(Schemas.configEntries)
  var kindNames = Table(Schemas.kindNames)
  var virtualIPs = Table(Schemas.virtualIPs)
  var freeVirtualIPs = Table(Schemas.freeVirtualIPs)
  var autopilot: Row<AutopilotConfiguration>?
  var aclTokens = Table(Schemas.aclTokens)
  var aclPolicies = Table(Schemas.aclPolicies)
  var aclRoles = Table(Schemas.aclRoles)
  var aclBindingRules = Table(Schemas.aclBindingRules)
  var aclAuthMethods = Table(Schemas.aclAuthMethods)
  /// The CA: its roots, sorted by id, its configuration, and the states of the built-in provider.
  var caRoots: [Row<CARoot>] = []
  var caConfiguration: Row<CAConfiguration>?
  var caProviderStates: [String: Row<CAProviderState>] = [:]
  /// The federation states, by datacenter.
  var federationStates = Table(Schemas.federationStates)
  var systemMetadata = Table(Schemas.systemMetadata)
  /// Number of changes that affect permissions.
  var accessChanges: UInt64 = 0
  /// The index table (wire/raft.md part D).
  var index = Table(Schemas.index)
  /// Records of peerings and resources, which this program does not use.
  var carried = Table(Schemas.carried)
  /// Snapshot records of unknown types, by type and in order.
  var unread: [UInt8: [[UInt8]]] = [:]

  /// Number of rows in the tables that grow with user data.
  var rowCount: Int {
    nodes.count + services.count + checks.count + kv.count + tombstones.count + sessions.count + coordinates.count
      + preparedQueries.count + configEntries.count + aclTokens.count
  }

  /// The value of a row in the index table; 0 if it does not exist.
  func index(of name: String) -> UInt64 { index[exact: name]?.value ?? 0 }
}

/// The schemas of all tables. The enumerations contain the positions of the secondary indexes.
///
/// The keys of nodes and everything on them contain the peer that they were imported from, as the first part if possible: for
/// local objects that is one byte, which the tree stores once for all keys.
enum Schemas {
  enum NodeIndex {
    static let id = 0
    static let address = 1
  }
  static let nodes = TableSchema<NodeEntry>(
    primary: { .of($0.node.value.peerName, $0.name) },
    indexes: [
      .init { $0.node.value.id.isEmpty ? [] : [.of($0.node.value.peerName, $0.node.value.id)] },
      .init { entry in
        Key.ofAddress(entry.node.value.address).map { [$0 + Key.of(entry.node.value.peerName, entry.name)] } ?? []
      },
    ])

  enum ServiceIndex {
    static let name = 0
    /// Excludes typical services.
    static let kind = 1
    /// By the service that the instance provides in the mesh.
    static let connect = 2
    /// Only instances with their own address.
    static let address = 3
  }
  static let services = TableSchema<ServiceEntry>(
    primary: { .of($0.service.value.peerName, $0.nodeName, $0.service.value.id) },
    indexes: [
      .init { [$0.key(below: $0.service.value.service)] },
      .init { $0.service.value.kind.isEmpty ? [] : [$0.key(below: $0.service.value.kind)] },
      .init { entry in entry.service.value.connectDestination.map { [entry.key(below: $0)] } ?? [] },
      .init { entry in
        Key.ofAddress(entry.service.value.address)
          .map { [$0 + Key.of(entry.service.value.peerName, entry.nodeName, entry.service.value.id)] } ?? []
      },
    ])

  enum CheckIndex {
    /// Excludes passing checks, which are nearly all.
    static let status = 0
    /// Only checks that follow a session, by node and the session's name.
    static let session = 1
  }
  static let checks = TableSchema<Row<HealthCheck>>(
    primary: { .of($0.value.peerName, $0.value.node, $0.value.checkID) },
    indexes: [
      .init {
        $0.value.status == CheckStatus.passing.rawValue
          ? [] : [.of($0.value.peerName, $0.value.status, $0.value.node, $0.value.checkID)]
      },
      .init { check in
        guard check.value.followsSession else { return [] }
        return [
          .of(check.value.peerName, check.value.node, check.value.definition.value.sessionName, check.value.checkID)
        ]
      },
    ])

  enum KVIndex {
    /// Only locked keys.
    static let session = 0
  }
  static let kv = TableSchema<Row<KVEntry>>(
    primary: { .exact($0.value.key) }, changed: { $0.value.modifyIndex },
    indexes: [.init { $0.value.session.isEmpty ? [] : [Key.of($0.value.session, closed: true) + .exact($0.value.key)] }]
  )

  static let tombstones = TableSchema<Tombstone>(primary: { .exact($0.key) }, changed: { $0.index })

  enum SessionIndex {
    static let node = 0
    /// By node and check.
    static let check = 1
  }
  static let sessions = TableSchema<Row<Session>>(
    primary: { .of($0.value.id) },
    indexes: [
      .init { [.of("", $0.value.node, $0.value.id)] },
      .init { session in session.value.allChecks.map { .of("", session.value.node, $0, session.value.id) } },
    ])

  enum PreparedQueryIndex {
    /// Only queries with a name, including templates.
    static let name = 0
    /// Only templates, by the name prefix that they match.
    static let template = 1
    static let session = 2
  }
  static let preparedQueries = TableSchema<PreparedQueryEntry>(
    primary: { .of($0.id) },
    indexes: [
      .init { $0.row.value.name.isEmpty ? [] : [.of($0.row.value.name)] },
      .init { $0.template == nil ? [] : [.of($0.row.value.name)] },
      .init { $0.row.value.session.isEmpty ? [] : [.of($0.row.value.session, $0.id)] },
    ])

  enum ACLTokenIndex {
    /// By the hash of the secret, so that lookup times reveal nothing about secrets.
    static let secret = 0
    static let policy = 1
    static let role = 2
    static let authMethod = 3
    /// Only tokens that expire, by expiration time.
    static let expiration = 4
  }
  static let aclTokens = TableSchema<Row<ACLToken>>(
    primary: { .of($0.value.accessorID) },
    indexes: [
      .init { [secretKey($0.value.secretID)] },
      .init { token in token.value.policies.map { .of($0.id, token.value.accessorID) } },
      .init { token in token.value.roles.map { .of($0.id, token.value.accessorID) } },
      .init { $0.value.authMethod.isEmpty ? [] : [.of($0.value.authMethod, $0.value.accessorID)] },
      .init { token in token.value.expirationTime.map { [timeKey($0) + Key.of(token.value.accessorID)] } ?? [] },
    ])

  static func secretKey(_ secret: Secret) -> Key { BLAKE2b.digest(secret.revealed) }

  /// Preserves the order of times after year 1.
  static func timeKey(_ time: Timestamp) -> Key {
    let seconds = UInt64(clamping: time.seconds)
    let nanoseconds = UInt32(clamping: time.nanoseconds)
    return withUnsafeBytes(of: seconds.bigEndian, Array.init) + withUnsafeBytes(of: nanoseconds.bigEndian, Array.init)
  }

  enum ACLNameIndex { static let name = 0 }
  static let aclPolicies = TableSchema<Row<ACLPolicy>>(
    primary: { .of($0.value.id) }, indexes: [.init { [.of($0.value.name)] }])

  enum ACLRoleIndex {
    static let name = 0
    static let policy = 1
  }
  static let aclRoles = TableSchema<Row<ACLRole>>(
    primary: { .of($0.value.id) },
    indexes: [
      .init { [.of($0.value.name)] },
      .init { role in role.value.policies.map { .of($0.id, role.value.id) } },
    ])

  enum ACLBindingRuleIndex { static let authMethod = 0 }
  static let aclBindingRules = TableSchema<Row<ACLBindingRule>>(
    primary: { .of($0.value.id) }, indexes: [.init { [.of($0.value.authMethod, $0.value.id)] }])

  static let aclAuthMethods = TableSchema<Row<ACLAuthMethod>>(primary: { .of($0.value.name) })

  static let configEntries = TableSchema<ConfigEntryRow>(
    primary: { .of($0.entry.kind.rawValue, $0.entry.name) },
    indexes: [
      .init { row in
        guard let intentions = row.entry.as(ServiceIntentions.self) else { return [] }
        return intentions.sources.filter { !$0.legacyID.isEmpty }.map { .of($0.legacyID, row.entry.name) }
      }
    ])

  enum ConfigEntryIndex {
    /// Only intentions of the legacy API, by id and entry name: duplicates of an id are then found in the same order by all
    /// servers, including those that restored a snapshot.
    static let legacyIntention = 0
  }

  static let coordinates = TableSchema<Row<NodeCoordinate>>(
    primary: { .of("", $0.value.node, $0.value.segment) })
  static let kindNames = TableSchema<KindName>(primary: { .of($0.kind, $0.name) })
  static let virtualIPs = TableSchema<Row<ServiceVirtualIP>>(
    primary: { .of($0.value.service.peer, $0.value.service.serviceName.name) })

  /// The first byte of a key: released addresses, and the row that counts the assigned ones.
  static let returnedAddress: Key = [0]
  static let addressCounter: Key = [1]
  static let freeVirtualIPs = TableSchema<Row<FreeVirtualIP>>(
    primary: { ($0.value.isCounter ? addressCounter : returnedAddress) + $0.value.ip.bytes })

  static let federationStates = TableSchema<Row<FederationState>>(primary: { .of($0.value.datacenter) })
  static let systemMetadata = TableSchema<Row<SystemMetadataEntry>>(primary: { .of($0.value.key) })
  static let carried = TableSchema<CarriedRow>(primary: { $0.record.key })

  static let index = TableSchema<IndexRow>(primary: { .exact($0.name) })
}

extension ServiceEntry {
  /// The key in an index that groups instances by `name`.
  fileprivate func key(below name: String) -> Key {
    .of(service.value.peerName, name, nodeName, service.value.id)
  }
}

extension Session {
  /// The ids of all checks that the session depends on.
  var allChecks: [String] { nodeChecks + checks + serviceChecks.map(\.id) }
}
