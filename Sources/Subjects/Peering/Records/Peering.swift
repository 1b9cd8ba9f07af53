import Basics
package import Model

/// This cluster's record of a peering. The other cluster has its own, with another id and another name.
package struct Peering: Record, ProtobufMessage {
  /// In the order of their numbers in protobuf. `active` and `failing` are never stored: the leader reports them.
  package enum State: String, FieldChoice, ProtobufValue {
    case undefined = "UNDEFINED"
    case pending = "PENDING"
    case establishing = "ESTABLISHING"
    case active = "ACTIVE"
    case failing = "FAILING"
    case deleting = "DELETING"
    case terminated = "TERMINATED"

    package func write(_ number: UInt32, _ writer: inout ProtobufWriter) {
      (Self.allCases.firstIndex(of: self) ?? 0).write(number, &writer)
    }

    package mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
      let number = try reader.varint()
      self = number < Self.allCases.count ? Self.allCases[Int(number)] : .undefined
    }
  }

  package var id = ""
  package var name = ""
  package var partition = ""
  package var deletedAt: Timestamp?
  package var meta = StringMap()
  package var state = State.undefined
  /// The acceptor's id of the peering; only dialers know it.
  package var peerID = ""
  package var peerRoots: [String] = []
  package var peerServerName = ""
  package var peerServerAddresses: [String] = []
  /// From the token. They take precedence over the addresses that the peer announces.
  package var manualServerAddresses: [String] = []
  /// Never stored.
  package var streamStatus: PeeringStreamStatus?
  package var createIndex: UInt64 = 0
  package var modifyIndex: UInt64 = 0
  package var remote: PeeringRemote?
  private var unknownFields: [UInt8] = []

  package init() {}

  /// Whether this cluster opens the stream.
  package var isDialer: Bool { !peerServerAddresses.isEmpty || !manualServerAddresses.isEmpty }
  /// Where a dialer connects.
  package var dialedAddresses: [String] { manualServerAddresses.isEmpty ? peerServerAddresses : manualServerAddresses }
  /// Whether either side has deleted the peering.
  package var hasEnded: Bool { state == .deleting || state == .terminated }

  package static let schema = Schema<Peering>("api.Peering") {
    $0.field("ID", \.id, number: 1)
    $0.field("Name", \.name, number: 2)
    $0.field("Partition", \.partition, .omitEmpty, number: 3)
    $0.field("DeletedAt", \.deletedAt, .omitEmpty, number: 4)
    $0.field("Meta", \.meta, .omitEmpty, number: 5)
    $0.field("State", \.state, number: 6)
    $0.field("PeerID", \.peerID, .omitEmpty, number: 7)
    $0.field("PeerCAPems", \.peerRoots, .omitEmpty, number: 8)
    $0.field("PeerServerName", \.peerServerName, .omitEmpty, number: 9)
    $0.field("PeerServerAddresses", \.peerServerAddresses, .omitEmpty, number: 10)
    $0.field("ManualServerAddresses", \.manualServerAddresses, .omitEmpty, number: 18)
    $0.field("StreamStatus", \.streamStatus, number: 13)
    $0.field("CreateIndex", \.createIndex, number: 11)
    $0.field("ModifyIndex", \.modifyIndex, number: 12)
    $0.field("Remote", \.remote, number: 17)
    $0.message.keepUnknownFields(in: \.unknownFields)
  }
  package static let layout = schema.message

  /// Why a peer cannot have this name; nil if it can. The name becomes a label in DNS names and SNIs.
  static func problem(name: String) -> String? {
    if name.isLowercaseLabel { return nil }
    return "\(name) is not a valid peer name: use up to 63 lower-case letters and digits, with '-' only between them"
  }

  /// Why these are not the addresses of a peer's servers; nil if they are.
  static func problem(addresses: [String]) -> String? {
    if addresses.count > PeeringLimits.addresses { return "there are more than \(PeeringLimits.addresses) addresses" }
    let invalid = addresses.first { address in
      guard address.utf8.count <= 300, let (host, port) = HostAndPort.split(address) else { return true }
      return host.isEmpty || port == 0
    }
    return invalid.map { "\($0.prefix(300)) is not a valid peering server address: write it as host:port" }
  }
}

/// Where the other cluster is.
package struct PeeringRemote: Record, ProtobufMessage {
  package var partition = ""
  package var datacenter = ""
  package var locality: Locality?

  package init() {}

  package static let schema = Schema<PeeringRemote>("api.PeeringRemoteInfo") {
    $0.field("Partition", \.partition, number: 1)
    $0.field("Datacenter", \.datacenter, number: 2)
    $0.field("Locality", \.locality, .omitEmpty, number: 3)
  }
  package static let layout = schema.message
}

/// What the leader knows of a peering's stream.
package struct PeeringStreamStatus: Record, ProtobufMessage {
  package var importedServices: [String] = []
  package var exportedServices: [String] = []
  package var lastHeartbeat: Timestamp?
  package var lastReceive: Timestamp?
  package var lastSend: Timestamp?
  /// Why the stream is down, or which resource either side refuses. Consul has no such field.
  package var problem = ""
  /// The stream is down because the clusters no longer recognize each other. Consul has no such field.
  package var needsNewToken = false

  package init() {}

  package static let schema = Schema<PeeringStreamStatus>("api.PeeringStreamStatus") {
    $0.field("ImportedServices", \.importedServices, .nullWhenEmpty, number: 1)
    $0.field("ExportedServices", \.exportedServices, .nullWhenEmpty, number: 2)
    $0.field("LastHeartbeat", \.lastHeartbeat, number: 3)
    $0.field("LastReceive", \.lastReceive, number: 4)
    $0.field("LastSend", \.lastSend, number: 5)
    $0.field("Problem", \.problem, .omitEmpty, number: 1000)
    $0.field("NeedsNewToken", \.needsNewToken, .omitEmpty, number: 1001)
  }
  package static let layout = schema.message
}

/// What one peer may make this cluster store.
package enum PeeringLimits {
  package static let services = 50_000
  package static let namespaces = 1000
  package static let instances = 500_000
  /// The encoded size of all its instances.
  package static let bytes = 256 << 20
  package static let instanceBytes = 512 << 10
  /// For the names of services, instances, checks and nodes.
  package static let nameBytes = 1024
  package static let addresses = 1024
  package static let rootBytes = 256 << 10
  package static let tokenBytes = 512 << 10
}
