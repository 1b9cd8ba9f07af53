import Model
import ProconsulFiles

/// What Benchmarks/fleet.py tells the fleet.
struct FleetSettings: Record {
  static let datacenter = "dc1"

  /// The first two bytes of all addresses, in 127.0.0.0/8.
  var prefix = ""
  /// The gossip addresses of the servers.
  var join: [String] = []
  /// In base64.
  var gossipKey = ""
  var authorityFile = ""
  var certificateFile = ""
  var keyFile = ""
  /// One for each agent.
  var tokens: [String] = []
  /// Whether watches use the gRPC stream, or else blocking queries.
  var streams = true
  /// How many agents may be between their start and their first complete sync.
  var startingMax = Int.max
  /// How long a command waits for a condition.
  var timeout = GoDuration.minutes(3)

  static let schema = Schema<FleetSettings>("FleetSettings") {
    $0.field("Prefix", \.prefix)
    $0.field("Join", \.join)
    $0.field("GossipKey", \.gossipKey)
    $0.field("AuthorityFile", \.authorityFile)
    $0.field("CertificateFile", \.certificateFile)
    $0.field("KeyFile", \.keyFile)
    $0.field("Tokens", \.tokens)
    $0.field("Streams", \.streams)
    $0.field("StartingMax", \.startingMax)
    $0.field("Timeout", \.timeout)
  }
}

extension FleetSettings {
  init(file: String) throws { self = try FleetSettings(json: Files.read(file, limit: 64 << 20)) }
}
