public import ProconsulCodec

/// A namespace: the services, keys, tokens and rules of one team.
public struct Namespace: TenantRecord {
  public static let kind = "namespace"

  /// The policies and roles that apply to the namespace's tokens where their own rules do not decide. The links refer
  /// to the default namespace.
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
  /// The namespace's quota. A write without this field keeps the current quota, since Consul's clients do not know the
  /// field.
  public var budget: NamespaceBudget?
  /// The namespace's usage in the responding datacenter. Ignored in writes.
  public var usage: NamespaceUsage?
  /// When the namespace was deleted. Set while its contents are being removed.
  public var deletedAt: Timestamp?
  /// Whether a secondary datacenter keeps the namespace although the primary no longer has it. Ignored in writes.
  public var isOrphaned = false
  /// Whether the namespace holds only what peers export from their namespaces of this name. The API hides such a
  /// record.
  package var holdsOnlyImports = false
  /// Distinguishes the namespace from an earlier one with the same name. The ID is the same in all datacenters.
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
  /// The total size of the keys and their values.
  public var bytes = 0
  public var instances = 0
  public var sessions = 0
  public var tokens = 0
  /// The number of config entries, excluding those that the leader maintains.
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

/// The quota of a namespace, which applies in each datacenter. Zero means no limit.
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
