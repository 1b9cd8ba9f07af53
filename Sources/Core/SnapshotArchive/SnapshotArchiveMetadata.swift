package import Model

/// `meta.json` of a snapshot archive (wire/snapshot.md), with the log position of the state.
package struct SnapshotArchiveMetadata: Record {
  /// How many indexes a restore skips if the archive is from another cluster.
  package static let indexesLeftOut: UInt64 = 1_000_000_000

  package var version = 1
  /// `<term>-<index>-<milliseconds>`
  package var id = ""
  package var index: UInt64 = 0
  package var term: UInt64 = 0
  /// The addresses of the voters as MessagePack, for old releases.
  package var peers = Bytes()
  package var configuration = Configuration()
  package var configurationIndex: UInt64 = 0
  /// Bytes of the state.
  package var size: Int64 = 0

  package init() {}

  /// The metadata of a snapshot taken now.
  package init(
    index: UInt64, term: UInt64, servers: [Server], configurationIndex: UInt64, size: Int64, milliseconds: Int64
  ) {
    id = "\(term)-\(index)-\(milliseconds)"
    self.index = index
    self.term = term
    configuration.servers = servers
    self.configurationIndex = configurationIndex
    self.size = size
    let voters = servers.filter { $0.suffrage == 0 }
    var writer = MessagePackWriter()
    writer.arrayHeader(voters.count)
    for voter in voters { writer.string(voter.address) }
    peers = Bytes(writer.bytes)
  }

  package static let schema = Schema<SnapshotArchiveMetadata>("raft.SnapshotMeta") {
    $0.field("Version", \.version)
    $0.field("ID", \.id)
    $0.field("Index", \.index)
    $0.field("Term", \.term)
    $0.field("Peers", \.peers)
    $0.field("Configuration", \.configuration)
    $0.field("ConfigurationIndex", \.configurationIndex)
    $0.field("Size", \.size)
  }

  /// The servers of the cluster.
  package struct Configuration: Record {
    package var servers: [Server] = []
    /// Our own fields: the cluster's identity, and when it was bootstrapped, in Unix seconds. Unset if it has none.
    package var clusterID = ""
    package var clusterCreatedAt: Int64 = 0

    package init() {}

    package static let schema = Schema<Configuration>("raft.Configuration") {
      $0.field("Servers", \.servers)
      $0.field("ClusterID", \.clusterID, [.omitEmpty, .omitEmptyOnWire])
      $0.field("ClusterCreatedAt", \.clusterCreatedAt, [.omitEmpty, .omitEmptyOnWire])
    }
  }

  package struct Server: Record {
    /// 0 for voters, 1 for others.
    package var suffrage = 0
    package var id = ""
    package var address = ""

    package init() {}
    package init(id: String, address: String, isVoter: Bool) {
      suffrage = isVoter ? 0 : 1
      self.id = id
      self.address = address
    }

    package static let schema = Schema<Server>("raft.Server") {
      $0.field("Suffrage", \.suffrage)
      $0.field("ID", \.id)
      $0.field("Address", \.address)
    }
  }
}

/// The members of an archive.
enum SnapshotMember {
  static let metadata = "meta.json"
  static let state = "state.bin"
  static let hashes = "SHA256SUMS"
}
