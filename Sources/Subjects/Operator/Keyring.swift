package import Model
package import ProconsulKernel

/// An operation on the gossip keyring. Keys are in base64.
package enum KeyringOperation: Sendable, Equatable {
  case list
  /// Adds a key that members accept for decryption.
  case install(String)
  /// Makes the key the primary one, used for encryption.
  case use(String)
  case remove(String)

  /// - Returns: nil for an unknown operation.
  package init?(name: String, key: String) {
    switch name {
    case "list": self = .list
    case "install": self = .install(key)
    case "use": self = .use(key)
    case "remove": self = .remove(key)
    default: return nil
    }
  }

  package var name: String {
    switch self {
    case .list: "list"
    case .install: "install"
    case .use: "use"
    case .remove: "remove"
    }
  }

  package var key: String? {
    switch self {
    case .list: nil
    case .install(let key), .use(let key), .remove(let key): key
    }
  }
}

/// Asks members for their gossip keys, or changes them.
package struct KeyringRequest: RPCReadRequest {
  /// `list`, `install`, `use` or `remove`.
  package var operation = ""
  package var key = ""
  package var datacenter = ""
  /// Whether another server has already forwarded it to all datacenters.
  package var forwarded = false
  /// Whether to query only the LAN pool.
  package var localOnly = false
  package var relayFactor: UInt8 = 0
  package var options = RPCQueryOptions()

  package init() {}

  package init(_ operation: KeyringOperation, token: String) {
    self.operation = operation.name
    key = operation.key ?? ""
    options.token = token
  }

  package static let schema = Schema<KeyringRequest>("structs.KeyringRequest") {
    $0.field("Operation", \.operation)
    $0.field("Key", \.key)
    $0.field("Datacenter", \.datacenter)
    $0.field("Forwarded", \.forwarded)
    $0.field("LocalOnly", \.localOnly)
    $0.field("RelayFactor", \.relayFactor)
    $0.embed(\.options)
  }
}

/// The responses of the members of one gossip pool.
package struct KeyringResponse: Record {
  /// Whether this is the WAN pool.
  package var isWAN = false
  package var datacenter = ""
  package var segment = ""
  package var partition = ""
  /// Messages from members, by node name.
  package var messages = StringMap()
  /// How many members have each key.
  package var keys: [String: Int] = [:]
  package var primaryKeys: [String: Int] = [:]
  /// The number of members queried.
  package var nodeCount = 0
  package var error = ""

  package init() {}

  package static let schema = Schema<KeyringResponse>("structs.KeyringResponse") {
    $0.field("WAN", \.isWAN)
    $0.field("Datacenter", \.datacenter)
    $0.field("Segment", \.segment)
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("Messages", \.messages, .omitEmpty)
    $0.field("Keys", \.keys)
    $0.field("PrimaryKeys", \.primaryKeys)
    $0.field("NumNodes", \.nodeCount)
    $0.field("Error", \.error, .omitEmpty)
  }
}

/// The responses of all pools.
package typealias KeyringResponses = IndexedReply<KeyringResponsesContent>
package enum KeyringResponsesContent: IndexedContent {
  package typealias Value = [KeyringResponse]
  package static let schema = describe("structs.KeyringResponses", "Responses")
}
