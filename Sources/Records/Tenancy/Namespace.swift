public import ProconsulCodec

/// A namespace: the services, keys, tokens and rules of one team.
public struct Namespace: TenantRecord {
  public static let kind = "namespace"

  /// What the tokens of a namespace may do where their own rules say nothing. The links lead into the default namespace.
  public struct Defaults: Record {
    public var policies: [ACLLink] = []
    public var roles: [ACLLink] = []

    public init() {}

    public static let schema = Schema<Defaults>("structs.NamespaceACLConfig") {
      $0.field("PolicyDefaults", \.policies, aliases: ["policy_defaults"])
      $0.field("RoleDefaults", \.roles, aliases: ["role_defaults"])
    }
  }

  public var name = ""
  /// The default namespace of its partition.
  package var parent = Scope.default
  public var description = ""
  public var defaults = Defaults()
  public var meta = StringMap()
  /// A write without one keeps the budget in force, since programs for Consul do not know the field.
  public var budget: NamespaceBudget?
  /// What it holds in the datacenter that answered. Ignored in writes.
  public var usage: NamespaceUsage?
  /// Set while its contents are being removed.
  public var deletedAt: Timestamp?
  /// Whether a secondary datacenter keeps it although the primary does not have it. Ignored in writes.
  public var isOrphaned = false
  /// Whether it only holds what peers export from their namespaces of this name. The API does not show such a record.
  package var holdsOnlyImports = false
  /// Tells it from an earlier namespace of the same name. It is the same in all datacenters.
  package var id = ""
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public init(name: String) { self.name = name }

  public init(_ scope: Scope) {
    name = scope.namespace
    parent = scope.defaultNamespace
  }

  public var scope: Scope { parent.with(namespace: name) }

  public static let schema = Schema<Namespace>("structs.Namespace") {
    $0.field("Name", \.name)
    $0.field("Description", \.description, .omitEmpty)
    $0.field("ACLs", \.defaults, .omitEmpty)
    $0.field("Meta", \.meta, .omitEmpty)
    $0.field("Budget", \.budget, .omitEmpty)
    $0.field("Usage", \.usage, [.omitEmpty, .omitEmptyOnWire])
    $0.field("DeletedAt", \.deletedAt, .omitEmpty, aliases: ["deleted_at"])
    $0.field("Orphaned", \.isOrphaned, [.omitEmpty, .omitEmptyOnWire])
    $0.partition(of: \.parent)
    $0.field("ID", \.id, .onlyOnWire)
    $0.field("OnlyImports", \.holdsOnlyImports, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// What a namespace holds in one datacenter.
public struct NamespaceUsage: Record {
  public var keys = 0
  /// Of the keys and their values.
  public var bytes = 0
  public var instances = 0
  public var sessions = 0
  public var tokens = 0
  /// Without those that the leader maintains.
  public var configEntries = 0

  public init() {}

  /// Each count with its name in messages, flags and metrics.
  package static var counts: [(name: String, path: WritableKeyPath<NamespaceUsage, Int>)] {
    [
      ("keys", \.keys), ("bytes", \.bytes), ("instances", \.instances), ("sessions", \.sessions), ("tokens", \.tokens),
      ("config entries", \.configEntries),
    ]
  }

  public static let schema = Schema<NamespaceUsage>("NamespaceUsage") {
    $0.field("Keys", \.keys)
    $0.field("Bytes", \.bytes)
    $0.field("Instances", \.instances)
    $0.field("Sessions", \.sessions)
    $0.field("Tokens", \.tokens, .omitEmptyOnWire)
    $0.field("ConfigEntries", \.configEntries, .omitEmptyOnWire, aliases: ["config_entries"])
  }
}

/// The limits of a namespace in each datacenter. Zero is no limit.
public struct NamespaceBudget: Record {
  public var limits = NamespaceUsage()
  public var writesPerSecond = 0

  public init() {}

  public static let schema = Schema<NamespaceBudget>("NamespaceBudget") {
    $0.embed(\.limits)
    $0.field("WritesPerSecond", \.writesPerSecond, aliases: ["writes_per_second"])
    $0.adapt { $0.options.insert(.omitEmpty) }
  }
}
