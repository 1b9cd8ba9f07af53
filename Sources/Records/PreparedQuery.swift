/// A stored search for service instances, executed by id or name.
public struct PreparedQuery: Record {
  public var id = ""
  /// "" if the query has only an id. For a template, the prefix of the names that it matches.
  public var name = ""
  /// The session whose end deletes the query; "" for a permanent query.
  public var session = ""
  /// The token that the query runs with; "" uses the caller's.
  public var token = ""
  public var template = QueryTemplateOptions()
  public var service = ServiceQuery()
  public var dns = QueryDNSOptions()
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  /// Whether the query matches every name that starts with its own.
  public var isTemplate: Bool { !template.type.isEmpty }

  public static let schema = Schema<PreparedQuery>("structs.PreparedQuery") {
    $0.field("ID", \.id)
    $0.field("Name", \.name)
    $0.field("Session", \.session)
    $0.field("Token", \.token)
    $0.field("Template", \.template)
    $0.field("Service", \.service)
    $0.field("DNS", \.dns)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// What a query searches for. In a template, every string may contain `${…}`.
public struct ServiceQuery: Record {
  public var service = ""
  public var samenessGroup = ""
  public var failover = QueryFailoverOptions()
  /// Also excludes instances with a warning.
  public var onlyPassing = false
  /// The checks to disregard.
  public var ignoreCheckIDs: [String] = []
  /// The node to sort by distance from, or `_agent` or `_ip`; "" for no particular order.
  public var near = ""
  /// Tags that instances must have or, with a `!` prefix, must not have.
  public var tags: [String] = []
  public var nodeMeta = StringMap()
  public var serviceMeta = StringMap()
  /// Returns the service's mesh endpoints instead.
  public var connect = false
  /// The peer to search; "" for the local cluster.
  public var peer = ""
  public var scope = Scope.default

  public init() {}

  public static let schema = Schema<ServiceQuery>("structs.ServiceQuery") {
    $0.field("Service", \.service)
    $0.field("SamenessGroup", \.samenessGroup)
    $0.field("Failover", \.failover)
    $0.field("OnlyPassing", \.onlyPassing)
    $0.field("IgnoreCheckIDs", \.ignoreCheckIDs, .nullWhenEmpty)
    $0.field("Near", \.near)
    $0.field("Tags", \.tags, .nullWhenEmpty)
    $0.field("NodeMeta", \.nodeMeta)
    $0.field("ServiceMeta", \.serviceMeta)
    $0.field("Connect", \.connect)
    $0.field("Peer", \.peer)
    $0.scope(\.scope)
  }
}

/// Where else to look when there is no healthy instance.
public struct QueryFailoverOptions: Record {
  /// The number of other datacenters to try, nearest first.
  public var nearestN = 0
  /// The datacenters to try after the nearest ones.
  public var datacenters: [String] = []
  /// An alternative to `nearestN` and `datacenters`.
  public var targets: [QueryFailoverTarget] = []

  public init() {}

  public static let schema = Schema<QueryFailoverOptions>("structs.QueryFailoverOptions") {
    $0.field("NearestN", \.nearestN)
    $0.field("Datacenters", \.datacenters, .nullWhenEmpty)
    $0.field("Targets", \.targets, .nullWhenEmpty)
  }
}

/// A datacenter, a peer, or another namespace or partition.
public struct QueryFailoverTarget: Record, Hashable {
  public var peer = ""
  public var datacenter = ""
  /// The namespace and partition to fail over to; "" for those of the query's service.
  public var namespace = ""
  public var partition = ""

  public init() {}

  public static let schema = Schema<QueryFailoverTarget>("structs.QueryFailoverTarget") {
    $0.field("Peer", \.peer, aliases: ["PeerName"])
    $0.field("Datacenter", \.datacenter)
    $0.reference(\.namespace, \.partition)
  }
}

/// How a template turns a name into a query.
public struct QueryTemplateOptions: Record {
  /// The only template type. A query whose type is "" is not a template.
  public static let namePrefixMatch = "name_prefix_match"

  public var type = ""
  /// The regular expression whose groups `${match(N)}` refers to; "" for none.
  public var regexp = ""
  public var removeEmptyTags = false

  public init() {}

  public static let schema = Schema<QueryTemplateOptions>("structs.QueryTemplateOptions") {
    $0.field("Type", \.type)
    $0.field("Regexp", \.regexp)
    $0.field("RemoveEmptyTags", \.removeEmptyTags)
  }
}

/// The settings for DNS responses.
public struct QueryDNSOptions: Record {
  /// A duration; "" uses the agent's setting.
  public var ttl = ""

  public init() {}

  public static let schema = Schema<QueryDNSOptions>("structs.QueryDNSOptions") { $0.field("TTL", \.ttl) }
}

/// Creates, changes or deletes a prepared query.
public struct PreparedQueryRequest: Record {
  public var datacenter = ""
  public var op = ""
  public var query = PreparedQuery()
  public var token = ""

  public init() {}
  public init(op: PreparedQueryOp, query: PreparedQuery) {
    self.op = op.rawValue
    self.query = query
  }

  public static let schema = Schema<PreparedQueryRequest>("structs.PreparedQueryRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("Query", \.query)
    $0.field("Token", \.token)
  }
}

public enum PreparedQueryOp: String, Sendable, CaseIterable {
  case create, update, delete
}
