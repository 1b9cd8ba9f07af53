import Basics
import Model
import NIOCore
import ProconsulGRPC
import ProconsulKernel
import ProconsulStore

/// One request to establish a peering: stores the record, exchanges the token's secret, and stores the stream secret.
final class Establishment {
  /// How long addresses are tried again. A gateway needs a moment to learn of the peering.
  private static let retryTime = TimeAmount.seconds(4)
  /// The overall timeout. It applies even if some addresses are untried, since the caller's request would time out.
  private static let timeout = TimeAmount.seconds(30)
  private static let pause = TimeAmount.milliseconds(150)

  private var peering: Peering
  private var request = SecretExchange()
  private let context: PeeringContext
  private let completion: @Sendable (Result<Void, ServerError>) -> Void
  private let start: NIODeadline
  private var attempts = 0
  /// By address.
  private var failures: [String: String] = [:]

  init(
    _ peering: Peering, secret: Secret, _ context: PeeringContext,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    self.peering = peering
    self.context = context
    self.completion = completion
    start = context.loop.now
    request.peeringID = peering.peerID
    request.secret = secret
  }

  func begin() {
    // A token that turns out to be worthless must not replace the roots and addresses of a peering that works.
    if context.current.tables.secrets(ofPeering: peering.id) != nil,
      context.current.tables.peering(id: peering.id)?.hasEnded == false
    {
      return exchange()
    }
    context.commit(.write(peering, nil)) { [self] error in
      if let error { completion(.failure(error)) } else { exchange() }
    }
  }

  private func exchange() {
    let addresses = DialPlan.addresses(of: peering, in: context.current)
    let elapsed = context.loop.now - start
    let isOver = elapsed > (attempts < addresses.count ? Self.timeout : Self.retryTime)
    guard let transport = context.transport, !isOver else { return giveUp() }
    let address = addresses[attempts % addresses.count]
    attempts += 1
    transport.exchange(
      request, at: PeerTarget(address, of: peering), context.loop.hopping { self.exchanged($0, at: address) })
  }

  private func exchanged(_ result: Result<SecretExchange.Reply, GRPCStatus>, at address: String) {
    switch result {
    case .success(let reply) where reply.streamSecret.revealed.isImportableName:
      peering.state = .establishing
      let secrets = SecretsChange(peeringID: peering.id, establish: .init(secret: reply.streamSecret))
      return context.commit(.write(peering, secrets)) { [self] in completion($0.map { .failure($0) } ?? .success(())) }
    case .failure(let status) where status.code == .permissionDenied:
      return completion(.failure(.peerRefused("a new peering token must be generated: \(status.message.excerpt)")))
    case .success: failures[address] = "the answer has no secret"
    case .failure(let status): failures[address] = status.message.excerpt
    }
    context.loop.assumeIsolated().scheduleTask(in: Self.pause) { self.exchange() }
  }

  private func giveUp() {
    let reasons = failures.map { "\($0.key): \($0.value)" }.sorted().prefix(8).joined(separator: "; ")
    completion(
      .failure(
        .peerUnreachable(
          "no server of the other cluster could be reached (\(reasons)). Open their gRPC TLS port to these servers, "
            + "or generate the token with -server-external-addresses")))
  }
}
