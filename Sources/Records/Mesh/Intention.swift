/// One source of a `ServiceIntentions` entry, in the standalone form of the intentions API.
public struct Intention: Record {
  public static let allow = IntentionAction.allow.rawValue
  public static let deny = IntentionAction.deny.rawValue

  /// "" unless the intention was created through the legacy endpoints.
  public var id = ""
  public var description = ""
  public var sourcePartition = ""
  public var sourceNS = "default"
  public var sourceName = ""
  public var sourcePeer = ""
  public var sourceSamenessGroup = ""
  public var destinationPartition = ""
  public var destinationNS = "default"
  public var destinationName = ""
  public var sourceType = ""
  public var action = ""
  /// See `SourceIntention.auditsDenial`.
  public var auditsDenial = false
  public var permissions: [IntentionPermission] = []
  public var jwt: IntentionJWTRequirement?
  public var defaultAddr = ""
  public var defaultPort = 0
  public var meta = StringMap()
  public var precedence = 0
  public var createdAt = Timestamp()
  public var updatedAt = Timestamp()
  public var hash = Bytes()
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0
  /// Whether the namespace and partition fields take effect. Software without namespace support ignores them.
  package var namesNamespaces = false

  public init() {}

  package var source: ServiceName {
    get { ServiceName(sourceName, in: Scope(namespace: sourceNS, partition: sourcePartition)) }
    set {
      sourceName = newValue.name
      sourceNS = newValue.namespace
      sourcePartition = newValue.scope.partitionOrEmpty
      if !newValue.scope.isDefault { namesNamespaces = true }
    }
  }

  package var destination: ServiceName {
    get { ServiceName(destinationName, in: Scope(namespace: destinationNS, partition: destinationPartition)) }
    set {
      destinationName = newValue.name
      destinationNS = newValue.namespace
      destinationPartition = newValue.scope.partitionOrEmpty
      if !newValue.scope.isDefault { namesNamespaces = true }
    }
  }

  public static let schema = Schema<Intention>("structs.Intention") {
    $0.field("CreatedAt", \.createdAt, .omitEmpty)
    $0.field("UpdatedAt", \.updatedAt, .omitEmpty)
    $0.field("ID", \.id, .omitEmpty)
    $0.field("Description", \.description, .omitEmpty)
    $0.field("SourcePartition", \.sourcePartition, .omitEmpty)
    $0.field("SourceNS", \.sourceNS)
    $0.field("SourceName", \.sourceName)
    $0.field("SourcePeer", \.sourcePeer, .omitEmpty)
    $0.field("SourceSamenessGroup", \.sourceSamenessGroup, .omitEmpty)
    $0.field("DestinationPartition", \.destinationPartition, .omitEmpty)
    $0.field("DestinationNS", \.destinationNS)
    $0.field("DestinationName", \.destinationName)
    $0.field("NamesNamespaces", \.namesNamespaces, [.onlyOnWire, .optIn])
    $0.field("SourceType", \.sourceType)
    $0.field("Action", \.action, .omitEmpty)
    $0.field("AuditDeny", \.auditsDenial, [.omitEmpty, .omitEmptyOnWire])
    $0.field("Permissions", \.permissions, .omitEmpty)
    $0.field("JWT", \.jwt, .omitEmpty)
    $0.field("DefaultAddr", \.defaultAddr, [.hiddenInJSON, .omitEmptyOnWire])
    $0.field("DefaultPort", \.defaultPort, [.hiddenInJSON, .omitEmptyOnWire])
    $0.field("Meta", \.meta, .omitEmpty)
    $0.field("Precedence", \.precedence)
    $0.field("Hash", \.hash, .omitEmpty)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// Changes one source of a service's intentions without affecting concurrent changes to the others.
public struct IntentionRequest: Record {
  public var datacenter = ""
  public var op = ""
  /// The request of the legacy endpoints.
  public var intention: Intention?
  /// The change of the config entry, as written to the Raft log.
  public var mutation: IntentionMutation?
  public var token = ""

  public init() {}

  public static let schema = Schema<IntentionRequest>("structs.IntentionRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("Intention", \.intention)
    $0.field("Mutation", \.mutation)
    $0.field("Token", \.token)
  }
}

public enum IntentionOp: String, Sendable, CaseIterable {
  case create, update, delete, upsert
  /// Used when old clusters migrate their intentions.
  case deleteAll = "delete-all"
}

/// A change of the config entry of one destination.
public struct IntentionMutation: Record {
  /// Selects the intention by id; "" selects it by destination and source.
  public var id = ""
  public var destination = ServiceName()
  public var source = ServiceName()
  /// The new value of the source; nil deletes it.
  public var value: SourceIntention?

  public init() {}

  public static let schema = Schema<IntentionMutation>("structs.IntentionMutation") {
    $0.field("ID", \.id)
    $0.field("Destination", \.destination)
    $0.field("Source", \.source)
    $0.field("Value", \.value)
  }
}
