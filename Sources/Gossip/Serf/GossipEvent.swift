import Model

/// Events of a pool, in order.
public enum GossipEvent: Sendable {
  case joined(Member)
  /// Left, voluntarily or forced.
  case left(Member)
  case failed(Member)
  /// Rejoined so soon after a failure that it may have been a false positive; `joined` follows.
  case flapped(Member)
  /// New tags or a new address.
  case updated(Member)
  /// Announced that it is leaving, or is alive again.
  case statusChanged(Member)
  /// Removed, after it left or failed.
  case reaped(Member)
  case userEvent(ReceivedUserEvent)
  case query(ReceivedQuery)
  /// This node lost a name conflict vote and should shut down.
  case nameLost
}

public struct ReceivedUserEvent: Sendable, Equatable {
  public var lamportTime: UInt64
  public var name: String
  public var payload: [UInt8]
  /// Whether it may be coalesced with other events of the same name.
  public var coalesces: Bool
}

/// Identifies a query.
public struct QueryKey: Sendable, Hashable {
  public var lamportTime: UInt64
  public var id: UInt32
}

/// A query from another node or this one.
public struct ReceivedQuery: Sendable, Equatable {
  /// Identifies the query in `respond`.
  public var key: QueryKey
  public var name: String
  public var payload: [UInt8]
  public var source: String
  public var deadline: GossipInstant
}

/// Options of a query.
public struct QueryOptions: Sendable {
  /// Selects the receivers; all filters must match. Empty: all members.
  public var filters: [QueryFilter] = []
  /// Whether receivers acknowledge the query immediately.
  public var wantsAcknowledgement = false
  /// Number of members that relay each response, for lossy networks: 0 … 5.
  public var relayFactor: UInt8 = 0
  /// Nil: depends on the size of the pool.
  public var timeout: GoDuration?

  public init() {}
}

/// An outcome of a query.
public enum QueryOutcome: Sendable, Equatable {
  case acknowledged(by: String)
  case answered(by: String, payload: [UInt8])
  case finished
}

/// An operation on the keys of all members.
public enum KeyOperation: Sendable, Equatable {
  case install([UInt8])
  case use([UInt8])
  case remove([UInt8])
  case list

  var queryName: String {
    switch self {
    case .install: "_serf_install-key"
    case .use: "_serf_use-key"
    case .remove: "_serf_remove-key"
    case .list: "_serf_list-keys"
    }
  }

  var key: [UInt8] {
    switch self {
    case .install(let key), .use(let key), .remove(let key): key
    case .list: []
    }
  }
}

/// The responses to a key operation.
public struct KeyOperationResult: Sendable, Equatable {
  /// Number of members queried.
  public var memberCount = 0
  public var responseCount = 0
  public var errorCount = 0
  /// Messages of members by name, mostly errors.
  public var messages: [String: String] = [:]
  /// The number of members with each key, in base64.
  public var keys: [String: Int] = [:]
  public var primaryKeys: [String: Int] = [:]
}

/// The result of a join.
public struct JoinResult: Sendable, Equatable {
  /// Number of addresses joined successfully.
  public var joinedCount = 0
  /// The errors of the others.
  public var failures: [Failure] = []

  public struct Failure: Sendable, Equatable {
    /// As passed to `join`, without credentials.
    public var address: String
    public var error: GossipError
  }
}

/// Effects for the driver of a core, in order.
enum GossipEffect: Sendable {
  case network(NetworkEffect)
  case deliver(GossipEvent)
  case joinFinished(request: UInt64, joined: Int, failures: [(NodeAddress, GossipError)])
  case query(request: UInt64, QueryOutcome)
  case keysFinished(request: UInt64, KeyOperationResult)
  /// Keys changed: write the keyring file, if there is one, then call `SerfCore.keysPersisted`.
  case persistKeys(UInt64, [String])
  /// Append these bytes to the snapshot file.
  case appendSnapshot([UInt8])
  /// Replace the snapshot file with these bytes.
  case replaceSnapshot([UInt8])
  case leaveFinished
  case log(GossipLogLevel, String)
}
