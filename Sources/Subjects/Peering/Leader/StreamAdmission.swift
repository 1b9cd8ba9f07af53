import Model
import ProconsulGRPC
import ProconsulStore

/// What the acceptor makes of a dialer's first message.
enum StreamAdmission {
  case admitted(Peering)
  /// The dialer uses its new secret for the first time. The command makes it the only one.
  case afterPromoting(PeeringCommand)
  /// The dialer is to be told that the peering has ended.
  case deleted(GRPCStatus)
  case refused(GRPCStatus)

  init(_ open: PeerMessage.Open, in state: StateSnapshot) {
    self = Self.decide(open, state.tables)
  }

  private static func decide(_ open: PeerMessage.Open, _ tables: Tables) -> Self {
    if open.peeringID.isEmpty {
      return .refused(GRPCStatus(.invalidArgument, "initial subscription request must specify a PeerID"))
    }
    guard var peering = tables.peering(id: open.peeringID) else {
      return .refused(
        GRPCStatus(.invalidArgument, "initial subscription for unknown PeerID: \(open.peeringID.excerpt)"))
    }
    if peering.hasEnded {
      let status = GRPCStatus(.aborted, "peering is marked as deleted: \(peering.id)")
      return peering.state == .deleting ? .deleted(status) : .refused(status)
    }
    if peering.isDialer { return .refused(GRPCStatus(.invalidArgument, "the wrong end of peering is being dialed")) }
    guard let secrets = tables.secrets(ofPeering: peering.id) else {
      return .refused(GRPCStatus(.internal, "the peering has no secrets; establish it again with a new token"))
    }
    guard !open.secret.isEmpty, let stream = secrets.stream,
      open.secret == stream.active || open.secret == stream.pending
    else { return .refused(GRPCStatus(.permissionDenied, "invalid peering stream secret")) }
    if open.secret == stream.active { return .admitted(peering) }
    if open.remote?.isOversized == false { peering.remote = open.remote }
    return .afterPromoting(.write(peering, SecretsChange(peeringID: peering.id, promote: .init(secret: open.secret))))
  }
}
