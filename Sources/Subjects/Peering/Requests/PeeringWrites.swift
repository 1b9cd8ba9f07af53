package import Model
import ProconsulAuthorization
import ProconsulCA
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// Creates a peering that waits to be dialed, or replaces the unused token of one.
package struct PeeringGenerateToken: GRPCWrite, PartitionedWrite, PeeringMethod, Record {
  package struct Reply: Record, ProtobufMessage {
    package var token = Secret()

    package init() {}

    package static let schema = Schema<Self>("PeeringGenerateTokenResponse") {
      $0.field("PeeringToken", \.token, number: 1)
    }
    package static let layout = schema.message
  }

  package static let method = "PeeringService.GenerateToken"
  package var name = ""
  package var partition = ""
  package var meta = StringMap()
  /// Where the dialer reaches the servers, if not at their own addresses.
  package var externalAddresses: [String] = []

  package init() {}

  package static let schema = Schema<Self>("PeeringGenerateTokenRequest") {
    $0.field("PeerName", \.name, number: 1)
    $0.field("Partition", \.partition, .omitEmpty, number: 2)
    $0.field("Meta", \.meta, .omitEmpty, number: 5)
    $0.field("ServerExternalAddresses", \.externalAddresses, .omitEmpty, number: 6)
  }
  package static let layout = schema.message

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    let manager = try context.peeringManager(toCreate: name, partition: partition, meta: meta)
    if let problem = Peering.problem(addresses: externalAddresses) { throw .invalid(problem) }
    var peering = context.state.tables.peering(named: name) ?? Peering()
    if peering.state == .terminated {
      throw .invalid(
        "the peer \(name.goQuoted) has deleted this peering, so a new peering token would not work; run "
          + "`consul peering delete -name=\(name)` here, and then generate the token")
    }
    if peering.isDialer {
      throw .invalid("cannot create peering with name: \(name.goQuoted); there is already an established peering")
    }
    if peering.state == .deleting { throw .invalid(PeeringError.beingDeleted(name: name).description) }
    if peering.id.isEmpty {
      peering.id = Identifier.random()
      peering.name = name
      peering.meta = meta
    }
    var token = try token(context, manager)
    token.peerID = peering.id
    var reply = Reply()
    reply.token = token.text
    let secrets = SecretsChange(peeringID: peering.id, generate: .init(secret: token.secret))
    return .command(Command(PeeringCommand.write(peering, secrets))) { [reply] result throws(ServerError) in
      _ = try result.success(prefix: "")
      return reply
    }
  }

  private func token(_ context: WriteContext, _ manager: PeeringManager) throws(ServerError) -> PeeringToken {
    guard context.hasMesh else {
      throw .invalid("a peering token needs the mesh's CA: set connect.enabled on the servers")
    }
    guard manager.settings.acceptsTLS else {
      throw .invalid("a peering token needs a gRPC port with TLS: set ports.grpc_tls on the servers")
    }
    let own = TrustBundle(context.state.roots.value)
    if own.roots.isEmpty { throw .invalid("CA has not finished initializing") }
    var token = PeeringToken()
    token.roots = own.roots
    token.manualServerAddresses = externalAddresses
    token.serverAddresses = context.state.addressesForPeers(onlyAlive: false).value
    if token.serverAddresses.isEmpty, externalAddresses.isEmpty {
      throw .invalid(
        context.state.in(.default).peersThroughGateways.value
          ? "PeerThroughMeshGateways is set, but no mesh gateway is registered; start one first"
          : "no server with a gRPC port is in the catalog yet; try again")
    }
    token.serverName = MeshNames(trustDomain: own.trustDomain).peeringServerName(datacenter: context.datacenter)
    token.secret = Secret(Identifier.random())
    token.origin.remote = manager.remote
    return token
  }
}

/// Uses the token of another cluster: exchanges its secret for a stream secret. The stream is opened afterwards.
package struct PeeringEstablish: GRPCWrite, PartitionedWrite, PeeringMethod, Record {
  package static let method = "PeeringService.Establish"
  package static var authorizesItself: Bool { true }
  package var name = ""
  package var token = Secret()
  package var partition = ""
  package var meta = StringMap()

  package init() {}

  package static let schema = Schema<Self>("PeeringEstablishRequest") {
    $0.field("PeerName", \.name, number: 1)
    $0.field("PeeringToken", \.token, number: 2)
    $0.field("Partition", \.partition, .omitEmpty, number: 3)
    $0.field("Meta", \.meta, .omitEmpty, number: 4)
  }
  package static let layout = schema.message

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<EmptyMessage> {
    let manager = try context.peeringManager(toCreate: name, partition: partition, meta: meta)
    let token = try PeeringToken(text: token)
    let names = MeshNames(trustDomain: context.state.roots.value.trustDomain)
    if token.serverName == names.peeringServerName(datacenter: context.datacenter) {
      throw .invalid(
        "cannot create a peering within the same cluster \(token.serverName.goQuoted): use the token in the other cluster"
      )
    }
    let stored = context.state.tables.peering(named: name)
    if stored?.isDialer == false {
      throw .invalid(
        "peering \(name.goQuoted) waits to be dialed, so it cannot dial: choose another name, or delete it")
    }
    var peering = Peering()
    peering.id = stored?.id ?? Identifier.random()
    peering.name = name
    peering.meta = meta
    peering.peerID = token.peerID
    peering.peerRoots = token.roots
    peering.peerServerName = token.serverName
    peering.peerServerAddresses = token.serverAddresses
    peering.manualServerAddresses = token.manualServerAddresses
    peering.remote = token.origin.remote
    return .work { [peering] done in
      manager.establish(peering, secret: token.secret) { done($0.map { EmptyMessage() }) }
    }
  }
}

/// Marks a peering for deletion. The leader then tells the peer, and removes what was imported and at last the record.
package struct PeeringDelete: GRPCWrite, PartitionedWrite, PeeringMethod {
  package static let method = "PeeringService.PeeringDelete"
  package var name = ""
  private var partition = ""

  package init() {}
  package init(name: String, partition: String = "") {
    self.name = name
    self.partition = partition
  }

  package static let layout = ProtobufLayout<Self> {
    $0.field(1, \.name)
    $0.field(2, \.partition)
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<EmptyMessage> {
    _ = try context.peeringManager(partition: partition)
    guard let stored = context.state.tables.peering(named: name), stored.state != .deleting else {
      return .immediate(EmptyMessage())
    }
    var peering = Peering()
    peering.id = stored.id
    peering.name = stored.name
    peering.peerServerAddresses = stored.peerServerAddresses
    peering.manualServerAddresses = stored.manualServerAddresses
    peering.state = .deleting
    peering.deletedAt = context.now
    return .command(Command(PeeringCommand.write(peering, nil))) { result throws(ServerError) in
      _ = try result.success(prefix: "")
      return EmptyMessage()
    }
  }
}

/// A dialer's first call: it presents the secret of its token, which works once, and gets the secret for streams.
package struct SecretExchange: GRPCWrite {
  package struct Reply: ProtobufMessage, Sendable {
    package var streamSecret = Secret()

    package init() {}

    package static let layout = ProtobufLayout<Self> { $0.field(1, \.streamSecret) }
  }

  package static let protobufPackage = "hashicorp.consul.internal.peerstream"
  package static let method = "PeerStreamService.ExchangeSecret"
  /// The secret is the caller's only credential.
  package static var authorizesItself: Bool { true }
  package static let wrongSecret = "invalid peering establishment secret"
  package var peeringID = ""
  package var secret = Secret()

  package init() {}

  package static let layout = ProtobufLayout<Self> {
    $0.field(1, \.peeringID)
    $0.field(2, \.secret)
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Reply> {
    guard context.components[PeeringManager.self] != nil else { throw .peeringDisabled }
    guard !secret.isEmpty, let scope = context.state.scope(ofPeering: peeringID),
      context.state.tables.in(scope).secrets(ofPeering: peeringID)?.establishment?.secret == secret
    else {
      throw .peerRefused(Self.wrongSecret)
    }
    var reply = Reply()
    reply.streamSecret = Secret(Identifier.random())
    let change = SecretsChange(peeringID: peeringID, exchange: .init(secret: secret, pending: reply.streamSecret))
    return .command(Command(PeeringCommand.secrets(change)).in(scope)) { [reply] result throws(ServerError) in
      if case .failed = result { throw .peerRefused(Self.wrongSecret) }
      return reply
    }
  }
}

extension WriteContext {
  /// - Throws: unless peering is enabled and the token may change peerings.
  fileprivate func peeringManager(partition: String) throws(ServerError) -> PeeringManager {
    try require(.peeringWrite)
    guard let manager = components[PeeringManager.self] else { throw .peeringDisabled }
    if !partition.isEmpty, Scope(partition: partition) != state.scope,
      let refusal = ServerError.refusal(ofPartition: partition)
    {
      throw refusal
    }
    // Without this check, a missing partition would get the default partition's manager.
    do throws(NamespaceRefusal) {
      try state.tables.requireWritable(state.scope)
    } catch {
      throw error.serverError
    }
    guard let manager = manager.in(state.scope) else { throw .noLeader }
    return manager
  }

  /// - Throws: also for an invalid name or metadata, and while a server is too old for peering.
  fileprivate func peeringManager(
    toCreate name: String, partition: String, meta: StringMap
  ) throws(ServerError) -> PeeringManager {
    let manager = try peeringManager(partition: partition)
    if let problem = Peering.problem(name: name) ?? MetadataRules.problem(meta) ?? manager.outdatedServers {
      throw .invalid(problem)
    }
    return manager
  }
}
