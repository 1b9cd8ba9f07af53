package import Model

/// Events of a pool, in order.
package enum GossipEvent: Sendable {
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
  /// This node is a copy of a live node, and should shut down without leaving.
  case copy(of: String, at: NodeAddress)
}

package struct ReceivedUserEvent: Sendable, Equatable {
  package var lamportTime: UInt64
  package var name: String
  package var payload: [UInt8]
  /// Whether it may be coalesced with other events of the same name.
  package var coalesces: Bool
}

/// Identifies a query.
package struct QueryKey: Sendable, Hashable {
  package var lamportTime: UInt64
  package var id: UInt32
}

/// A query from another node or this one.
package struct ReceivedQuery: Sendable, Equatable {
  /// Identifies the query in `respond`.
  package var key: QueryKey
  package var name: String
  package var payload: [UInt8]
  package var source: String
  package var deadline: GossipInstant
}

/// Options of a query.
package struct QueryOptions: Sendable {
  /// Selects the receivers; all filters must match. Empty: all members.
  package var filters: [QueryFilter] = []
  /// Whether receivers acknowledge the query immediately.
  package var wantsAcknowledgement = false
  /// Number of members that relay each response, for lossy networks: 0 … 5.
  package var relayFactor: UInt8 = 0
  /// Nil: depends on the size of the pool.
  package var timeout: GoDuration?

  package init() {}
}

/// An outcome of a query.
package enum QueryOutcome: Sendable, Equatable {
  case acknowledged(by: String)
  case answered(by: String, payload: [UInt8])
  case finished
}

/// An operation on the keys of all members.
package enum KeyOperation: Sendable, Equatable {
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
package struct KeyOperationResult: Sendable, Equatable {
  /// Number of members queried.
  package var memberCount = 0
  package var responseCount = 0
  package var errorCount = 0
  /// Messages of members by name, mostly errors.
  package var messages: [String: String] = [:]
  /// The number of members with each key, in base64.
  package var keys: [String: Int] = [:]
  package var primaryKeys: [String: Int] = [:]
}

/// The result of a join.
package struct JoinResult: Sendable, Equatable {
  /// Number of addresses joined successfully.
  package var joinedCount = 0
  /// The errors of the others.
  package var failures: [Failure] = []

  package struct Failure: Error, Equatable {
    /// As passed to `join`, without credentials.
    package var address: String
    package var error: GossipError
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
