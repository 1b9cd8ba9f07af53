import Model
import ProconsulBaseSubjects
import ProconsulStore

/// Why a command about a peering was not applied.
enum PeeringError: Error, Equatable, CustomStringConvertible {
  case incomplete
  /// The name belongs to another id, or the id to another name.
  case mismatch(name: String)
  case roleChanged(name: String)
  case beingDeleted(name: String)
  case notEnded(name: String)
  case unknownPeer(String)
  case wrongSecret

  var description: String {
    switch self {
    case .incomplete: "the peering lacks its id or name, or its state and its time of deletion disagree"
    case .mismatch(let name): "peering \(name.goQuoted) was created by another request meanwhile; try again"
    case .roleChanged(let name): "peering \(name.goQuoted) cannot change between dialing and accepting"
    case .beingDeleted(let name): "peering \(name.goQuoted) is being deleted; try again when it is gone"
    case .notEnded(let name): "peering \(name.goQuoted) must be marked for deletion first"
    case .unknownPeer(let name): "there is no peering \(name.goQuoted)"
    case .wrongSecret: "the secret was used or replaced meanwhile"
    }
  }
}

extension StateTransaction {
  mutating func execute(_ command: PeeringCommand) throws(PeeringError) {
    switch command {
    case .write(let peering, let secrets):
      if let peering, try !write(peering) { return }
      if let secrets { try execute(secrets) }
    case .delete(let name):
      guard let peering = tables.peering(named: name) else { return }
      guard peering.hasEnded else { throw .notEnded(name: name) }
      tables.peerings.remove(.of(peering.id), owner: owner)
      tables.updatePeerNames()
      tables.peeringSecrets.remove(.of(peering.id), owner: owner)
      bumpIndex(IndexName.peerings)
    case .terminate(let id):
      guard var peering = tables.peering(id: id) else { return }
      peering.state = .terminated
      put(peering)
    case .writeBundle(let bundle): try write(bundle)
    case .deleteBundle(let peer):
      if tables.trustBundles.remove(.of(peer), owner: owner) != nil { bumpIndex(IndexName.trustBundles) }
    case .secrets(let change): try execute(change)
    }
  }

  /// - Returns: false if the peering has ended already, and the write says no more than that.
  private mutating func write(_ new: Peering) throws(PeeringError) -> Bool {
    if new.id.isEmpty || new.name.isEmpty || (new.state == .deleting) != (new.deletedAt != nil) { throw .incomplete }
    let stored = tables.peering(named: new.name)
    guard stored?.id == tables.peering(id: new.id)?.id else { throw .mismatch(name: new.name) }
    if let stored {
      if stored.isDialer != new.isDialer { throw .roleChanged(name: new.name) }
      if stored.hasEnded, new.state == .terminated || new.state == stored.state { return false }
      if stored.state == .deleting { throw .beingDeleted(name: new.name) }
    }
    var peering = new
    if new.state == .undefined { peering.state = stored?.state ?? .pending }
    if new.remote?.isEmptyValue ?? true, let stored { peering.remote = stored.remote }
    peering.streamStatus = nil
    put(peering)
    if peering.state == .deleting { tables.peeringSecrets.remove(.of(peering.id), owner: owner) }
    return true
  }

  private mutating func put(_ peering: Peering) {
    var peering = peering
    if !scope.isDefault { peering.partition = scope.partition }
    peering.createIndex = tables.peering(id: peering.id)?.createIndex ?? index
    peering.modifyIndex = index
    let former = tables.peerings.put(Row(peering), owner: owner)
    if former?.value.name != peering.name { tables.updatePeerNames() }
    bumpIndex(IndexName.peerings)
  }

  /// The dialer verifies the peer's servers with the roots in the peering, so they follow the bundle.
  private mutating func write(_ bundle: TrustBundle) throws(PeeringError) {
    guard var peering = tables.peering(named: bundle.peerName) else { throw .unknownPeer(bundle.peerName) }
    if peering.state == .deleting { throw .beingDeleted(name: peering.name) }
    peering.peerRoots = bundle.roots
    put(peering)
    var bundle = bundle
    bundle.createIndex = tables.trustBundles[.of(bundle.peerName)]?.value.createIndex ?? index
    bundle.modifyIndex = index
    tables.trustBundles.put(Row(bundle), owner: owner)
    bumpIndex(IndexName.trustBundles)
  }

  /// Secrets are compared here too, so that of two dialers with one token only one succeeds.
  private mutating func execute(_ change: SecretsChange) throws(PeeringError) {
    guard tables.peering(id: change.peeringID) != nil else { throw .unknownPeer(change.peeringID) }
    var secrets = tables.secrets(ofPeering: change.peeringID) ?? PeeringSecrets(peeringID: change.peeringID)
    if let step = change.generate {
      secrets.establishment = .init(secret: step.secret)
    } else if let step = change.exchange {
      guard secrets.establishment?.secret == step.secret else { throw .wrongSecret }
      secrets.establishment = nil
      secrets.stream = .init(active: secrets.stream?.active ?? Secret(), pending: step.pending)
    } else if let step = change.promote {
      guard secrets.stream?.pending == step.secret else { throw .wrongSecret }
      secrets.stream = .init(active: step.secret)
    } else if let step = change.establish {
      secrets.stream = .init(active: step.secret)
    }
    tables.peeringSecrets.put(Row(secrets), owner: owner)
  }
}
