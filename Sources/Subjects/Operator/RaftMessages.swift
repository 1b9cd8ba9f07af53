package import Model
import ProconsulKernel

/// Removes a server from the Raft configuration.
package struct RaftRemovePeerRequest: RPCWriteRequest {
  package var datacenter = ""
  package var id = ""
  package var address = ""
  package var token = ""

  package init() {}

  package static let schema = Schema<RaftRemovePeerRequest>("structs.RaftRemovePeerRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("ID", \.id)
    $0.field("Address", \.address)
    $0.field("Token", \.token)
  }
}

/// A server in the Raft configuration.
package struct RaftPeer: Record {
  package var id = ""
  /// The name of its node.
  package var node = ""
  /// `ip:port`
  package var address = ""
  package var isLeader = false
  package var protocolVersion = ""
  package var isVoter = false
  /// The index of its last known log entry; 0 if unknown.
  package var lastIndex: UInt64 = 0

  package init() {}

  package static let schema = Schema<RaftPeer>("structs.RaftServer") {
    $0.field("ID", \.id)
    $0.field("Node", \.node)
    $0.field("Address", \.address)
    $0.field("Leader", \.isLeader)
    $0.field("ProtocolVersion", \.protocolVersion)
    $0.field("Voter", \.isVoter)
    $0.field("LastIndex", \.lastIndex)
  }
}

/// The Raft configuration.
package struct RaftConfigurationResponse: Record {
  package var servers: [RaftPeer] = []
  package var index: UInt64 = 0

  package init() {}

  package static let schema = Schema<RaftConfigurationResponse>("structs.RaftConfigurationResponse") {
    $0.field("Servers", \.servers)
    $0.field("Index", \.index)
  }
}

/// A server's replication progress.
package struct RaftStats: Record {
  /// "0" on the leader, "never", or a duration.
  package var lastContact = ""
  package var lastTerm: UInt64 = 0
  package var lastIndex: UInt64 = 0
  /// For this field and the next, see `ClusterIdentity`.
  package var clusterID = ""
  package var isClusterAccepted = false

  package init() {}

  package var isOfLeader: Bool { lastContact == "0" }

  package static let schema = Schema<RaftStats>("structs.RaftStats") {
    $0.field("ClusterID", \.clusterID, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("ClusterAccepted", \.isClusterAccepted, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("LastContact", \.lastContact)
    $0.field("LastTerm", \.lastTerm)
    $0.field("LastIndex", \.lastIndex)
  }
}
