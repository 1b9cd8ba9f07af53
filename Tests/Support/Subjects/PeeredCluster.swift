import Logging
import Model
import NIOCore
import NIOEmbedded
@testable import ProconsulBaseSubjects
import ProconsulGRPC
@testable import ProconsulPeering
import ProconsulRaft

@testable import ProconsulKernel
@testable import ProconsulStore

/// A leader with its state and its peering task, on simulated time. Everything runs on the test's thread.
final class PeeredCluster: PeerTransport, @unchecked Sendable {
  static let secret = Secret("stream-secret")

  let loop: EmbeddedEventLoop
  let store = StateStore()
  private(set) var manager: PeeringManager!
  /// What the peering task has logged.
  var logged: [Command] = []
  private(set) var failedCommands = 0
  /// Whether the next command is lost, as at a change of leader.
  var losesCommand: () -> Bool = { false }
  /// Takes a stream that this cluster dials; nil while the peer is unreachable.
  var dial: ((any PeerLink) -> PeerEvents)?
  /// Both ends of the last stream that it dialed.
  private(set) var links: [MemoryLink] = []

  init(_ datacenter: String, on loop: EmbeddedEventLoop = EmbeddedEventLoop()) {
    self.loop = loop
    var logger = Logger(label: datacenter)
    logger.logLevel = .critical
    let proposals = LeaderProposals(logger: logger)
    var settings = PeeringSettings()
    settings.transport = self
    let context = LeaderContext(
      datacenter: datacenter, store: store, proposals: proposals, secondary: nil, loop: loop, logger: logger,
      now: { loop.now.uptimeNanoseconds }, holdsLease: { true }, components: Components())
    manager = PeeringManager(settings, context)
    proposals.start { [self] command, completion in loop.execute { completion(self.log(command)) } }
    manager.startLeading()
  }

  private func log(_ command: Command) -> Result<Applied, RaftError> {
    if losesCommand() { return .failure(.leadershipLost) }
    guard let decoded = try? Command(decoding: LoggableCommand(command).bytes) else {
      failedCommands += 1
      return .failure(.unusableEntry("it cannot be logged"))
    }
    logged.append(decoded)
    let result = apply(decoded)
    if case .failed = result { failedCommands += 1 }
    return .success(Applied(index: state.appliedIndex, result: result))
  }

  var state: StateSnapshot { store.current }

  @discardableResult
  func apply(_ command: Command) -> CommandResult { store.apply(index: state.appliedIndex + 1, command) }

  func stop() {
    manager.stopLeading()
    loop.run()
  }

  // MARK: Peerings

  func addPeering(_ name: String, dials: Bool, id: String? = nil, peerID: String = "accepted") {
    apply(.peering(name, dials: dials, id: id, peerID: peerID))
  }

  func peering(_ name: String) -> Peering? { state.tables.peering(named: name).map(manager.reports.shown) }

  /// Opens a stream as a scripted dialer.
  func accept(id: String = "accepted", secret: Secret = secret) -> MemoryLink {
    let link = MemoryLink(loop)
    link.events = manager.accept(link)
    link.receive(PeerMessage(open: .init(peeringID: id, secret: secret)))
    return link
  }

  func exchange(
    _ request: SecretExchange, at target: PeerTarget,
    _ completion: @escaping @Sendable (Result<SecretExchange.Reply, GRPCStatus>) -> Void
  ) { completion(.failure(GRPCStatus(.unavailable, "connection refused"))) }

  func openStream(
    to target: PeerTarget, events: @escaping PeerEvents,
    _ completion: @escaping @Sendable (Result<any PeerLink, GRPCStatus>) -> Void
  ) {
    guard let dial else { return completion(.failure(GRPCStatus(.unavailable, "connection refused"))) }
    let own = MemoryLink(loop)
    let other = MemoryLink(loop)
    own.events = events
    other.events = dial(other)
    own.other = other
    other.other = own
    links = [own, other]
    completion(.success(own))
  }

  // MARK: The catalog

  func register(_ service: String, id: String, node: String, address: String = "192.0.2.9", status: String = "passing")
  {
    apply(.instance(of: service, id: id, node: node, address: address, status: status))
  }

  func export(_ names: [String], to peer: String) {
    apply(.export(names, to: peer))
  }

  func instances(peer: String = "", where isWanted: (String) -> Bool = { _ in true }) -> [String] {
    state.instanceLines(peer: peer, where: isWanted)
  }
}

/// The end of a stream that a cluster holds.
final class MemoryLink: PeerLink, @unchecked Sendable {
  private let loop: EmbeddedEventLoop
  /// Of the cluster that holds this end.
  var events: PeerEvents?
  var other: MemoryLink?
  /// Whether the other side reads what is sent here.
  var isRead = true
  private(set) var sent: [PeerMessage] = []
  private(set) var isReading = true
  private(set) var status: GRPCStatus?

  init(_ loop: EmbeddedEventLoop) { self.loop = loop }

  func send(_ message: [UInt8], written: @escaping @Sendable () -> Void) {
    if other == nil, let decoded = try? PeerMessage(protobuf: message) { sent.append(decoded) }
    guard isRead else { return }
    loop.scheduleTask(in: .milliseconds(1)) { [self] in
      other?.events?(.message(message))
      written()
    }
  }

  func setReading(_ isReading: Bool) { self.isReading = isReading }

  func close(_ status: GRPCStatus) {
    self.status = status
    loop.scheduleTask(in: .milliseconds(2)) { [self] in other?.events?(.closed(status)) }
  }

  func receive(_ message: PeerMessage) { receive(message.protobuf()) }

  func receive(_ bytes: [UInt8]) {
    events?(.message(bytes))
    loop.advanceTime(by: .milliseconds(10))
  }

  /// Breaks the connection; what is on its way is lost.
  func cut() { events.take()?(.closed(GRPCStatus(.unavailable, "connection reset"))) }
}

extension PeerMessage {
  static func resource(_ type: ResourceType, _ id: String, _ content: some ProtobufMessage) -> Self {
    let packed = Packed(typeURL: type.url, content: EncodedMessage(bytes: content.protobuf()))
    return Self(
      response: .init(nonce: "00000001", typeURL: type.url, id: id, resource: packed, operation: Response.upsert))
  }

  /// The service `web` with one instance, after a change.
  static func web(_ change: (inout Node, inout NodeService, inout HealthCheck) -> Void = { _, _, _ in }) -> Self {
    var node = Node()
    node.node = "n1"
    node.address = "198.51.100.1"
    var service = NodeService()
    service.id = "web-1"
    service.service = "web"
    var check = HealthCheck()
    check.checkID = "web-1:overall-check"
    check.serviceID = "web-1"
    check.status = "passing"
    change(&node, &service, &check)
    let instance = ServiceInstance(node: Row(node), service: Row(service), checks: [Row(check)])
    return resource(.service, "web", InstanceList(instances: [CheckServiceNode(instance)]))
  }
}
