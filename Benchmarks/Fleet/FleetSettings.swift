import Model
import ProconsulFiles

/// What Benchmarks/fleet.py tells the fleet.
struct FleetSettings: Record {
  static let datacenter = "dc1"

  /// The first two bytes of all addresses, in 127.0.0.0/8.
  var prefix = ""
  /// The gossip addresses of the servers.
  var join: [String] = []
  var authorityFile = ""
  var certificateFile = ""
  var keyFile = ""
  var pools: [PoolSettings] = []
  /// Whether watches use the gRPC stream, or else blocking queries.
  var streams = true
  /// Whether agents open a connection to a second server, as real ones do.
  var hasStandby = true
  /// Whether the service that all agents of a partition watch changes, too.
  var changesCommonService = true
  /// Whether the servers run Consul.
  var isConsul = false

  /// The pause after starting an agent.
  var startPause = GoDuration.zero
  /// How long a command waits for a condition.
  var timeout = GoDuration.minutes(3)

  static let schema = Schema<FleetSettings>("FleetSettings") {
    $0.field("Prefix", \.prefix)
    $0.field("Join", \.join)
    $0.field("AuthorityFile", \.authorityFile)
    $0.field("CertificateFile", \.certificateFile)
    $0.field("KeyFile", \.keyFile)
    $0.field("Pools", \.pools)
    $0.field("Streams", \.streams)
    $0.field("Standby", \.hasStandby)
    $0.field("Consul", \.isConsul)
    $0.field("ChangesCommonService", \.changesCommonService)

    $0.field("StartPause", \.startPause)
    $0.field("Timeout", \.timeout)
  }
}

/// The agents of one partition.
struct PoolSettings: Record {
  var partition = ""
  /// In base64. The servers tell that of a partition other than the default.
  var gossipKey = ""
  /// One for each agent.
  var tokens: [String] = []

  static let schema = Schema<PoolSettings>("PoolSettings") {
    $0.field("Partition", \.partition)
    $0.field("GossipKey", \.gossipKey)
    $0.field("Tokens", \.tokens)
  }
}

extension FleetSettings {
  var agentCount: Int { pools.reduce(0) { $0 + $1.tokens.count } }

  init(file: String) throws { self = try FleetSettings(json: Files.read(file, limit: 64 << 20)) }
}
