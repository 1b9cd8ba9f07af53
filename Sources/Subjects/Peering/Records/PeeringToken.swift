package import Model
package import ProconsulKernel

/// What a dialer needs to reach and convince the acceptor. Users see it as base64 of its JSON.
package struct PeeringToken: Record {
  /// `PeeringRemote`, whose locality a token shows even if there is none.
  struct Origin: Record {
    var remote = PeeringRemote()

    static let schema = Schema<Self>("structs.PeeringTokenRemote") {
      $0.field("Partition", \.remote.partition)
      $0.field("Datacenter", \.remote.datacenter)
      $0.field("Locality", \.remote.locality)
    }
  }

  var roots: [String] = []
  var manualServerAddresses: [String] = []
  var serverAddresses: [String] = []
  var serverName = ""
  var peerID = ""
  var secret = Secret()
  var origin = Origin()

  package init() {}

  package static let schema = Schema<Self>("structs.PeeringToken") {
    $0.field("CA", \.roots, .nullWhenEmpty)
    $0.field("ManualServerAddresses", \.manualServerAddresses, .nullWhenEmpty)
    $0.field("ServerAddresses", \.serverAddresses, .nullWhenEmpty)
    $0.field("ServerName", \.serverName)
    $0.field("PeerID", \.peerID)
    $0.field("EstablishmentSecret", \.secret)
    $0.field("Remote", \.origin)
  }

  package var text: Secret { Secret(Base64.encode(Array(json.utf8))) }

  /// - Throws: `ServerError.invalid`, which never quotes the secret.
  package init(text: Secret) throws(ServerError) {
    guard text.revealed.utf8.count <= PeeringLimits.tokenBytes else {
      throw .invalid("the peering token is longer than \(PeeringLimits.tokenBytes) bytes")
    }
    guard case .success(let bytes) = Base64.decode(text.revealed), let token = try? Self(json: bytes) else {
      throw .invalid("failed to decode token: pass the whole output of `peering generate-token` in the other cluster")
    }
    if let problem = token.problem { throw .invalid(problem) }
    self = token
  }

  private var problem: String? {
    if let problem = TrustBundle.problem(roots: roots) { return "peering token invalid CA: \(problem)" }
    if serverAddresses.isEmpty, manualServerAddresses.isEmpty { return "peering token server addresses value is empty" }
    if let problem = Peering.problem(addresses: manualServerAddresses + serverAddresses) { return problem }
    if !roots.isEmpty, serverName.isEmpty { return "peering token server name value is empty" }
    if !serverName.isEmpty, !serverName.isHostName { return "the server name in the peering token is not a host name" }
    if peerID.isEmpty { return "peering token peer ID value is empty" }
    return origin.remote.isOversized ? "the peering token names a datacenter or locality that is too long" : nil
  }
}

extension PeeringRemote {
  var isOversized: Bool { protobuf().count > PeeringLimits.nameBytes }
}

extension String {
  /// Whether it can stand in an SNI and in a SPIFFE id.
  var isHostName: Bool { utf8.count <= 253 && isName(allowing: "-._") }
}
