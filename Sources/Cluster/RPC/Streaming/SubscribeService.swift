import Model
import NIOCore
import NIOHPACK
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel
import ProconsulServer

/// The service `subscribe.StateChangeSubscription`: agents subscribe to the health of services instead of polling (wire/rpc.md,
/// section 10.1).
package struct SubscribeService: Sendable {
  static let path = "/subscribe.StateChangeSubscription/Subscribe"
  /// What subscribers send. Consul names its gRPC library here; agents of Proconsul 0.3 send nothing, and know named ports by
  /// other field numbers (wire/protobuf.md).
  static let metadata: HPACKHeaders = ["user-agent": "proconsul"]
  /// The metadata for `ReadPosition.accessIndex`: in a request that of the subscriber's view, in a response that of the stream.
  static let accessIndexName = "proconsul-access-index"
  /// The subscriber keeps its view, and tries another server.
  private static let notCurrent = GRPCStatus(.unavailable, ServerError.noLeader.description)

  private let server: ServerNode
  private let publisher: EventPublisher
  private let connections: StreamConnections
  private let remoteServers: ServerList

  /// - Parameters:
  ///   - connections: connections to servers of other datacenters.
  ///   - servers: knows which of those to avoid.
  package init(
    _ server: ServerNode, group: any EventLoopGroup, connections: StreamConnections, servers: ServerList = ServerList()
  ) {
    remoteServers = servers
    self.server = server
    self.connections = connections
    publisher = EventPublisher(server.store, group: group)
  }

  package func register(in grpc: inout GRPCServer) {
    grpc.serverStreaming(Self.path) { [self] request, message, call in
      do throws(GRPCStatus) {
        return try begin(message, request.metadata, call)
      } catch {
        call.finish(error)
        return nil
      }
    }
  }

  static func accessIndex(in metadata: HPACKHeaders) -> UInt64? {
    metadata.first(name: accessIndexName).flatMap { UInt64($0) }
  }

  private func begin(_ message: ByteBuffer, _ metadata: HPACKHeaders, _ call: GRPCServerCall) throws(GRPCStatus)
    -> any GRPCCallHandler
  {
    let formerNumbers = !metadata.contains(name: "user-agent")
    let heldAccessIndex = Self.accessIndex(in: metadata)
    let request: SubscribeRequest
    do throws(ProtobufError) {
      request = try SubscribeRequest(message)
    } catch {
      throw GRPCStatus(.internal, "grpc: error unmarshalling request: \(error)")
    }
    if !request.datacenter.isEmpty, request.datacenter != server.datacenter {
      return try forward(message, to: request.datacenter, call, metadata: formerNumbers ? [:] : Self.metadata)
    }
    let subject = try Self.subject(request)
    // A server that has just started has an empty state, which must not be mistaken for an empty cluster.
    guard server.answersStaleReads else { throw Self.notCurrent }
    let subscribe = { @Sendable [request] () throws(GRPCStatus) -> Subscription in
      // Taken before the token is resolved, so that its access index is not ahead of the permissions.
      let state = server.store.current
      let subscription = Subscription(
        call, publisher, server.store, try permissions(request.token), formerNumbers: formerNumbers,
        metadata: heldAccessIndex == nil ? [:] : [Self.accessIndexName: String(state.accessIndex)])
      let isOutdated = state.permissions(of: request.token, mayDifferSince: heldAccessIndex ?? 0)
      subscription.start(subject, seen: request.index, mayResume: !isOutdated)
      return subscription
    }
    let isTokenKnown = server.access?.knows(request.token) ?? true
    if isTokenKnown, request.index <= server.raft.appliedIndex { return try subscribe() }
    let awaited = PendingSubscription(call)
    server.whenCurrent(with: request.index) { [server, token = request.token] isCurrent in
      guard isCurrent else { return awaited.begin { () throws(GRPCStatus) in throw Self.notCurrent } }
      guard let access = server.access, !access.knows(token) else { return awaited.begin(subscribe) }
      access.find(token) { awaited.begin(subscribe) }
    }
    return awaited
  }

  private func permissions(_ token: String) throws(GRPCStatus) -> Subscription.Permissions? {
    guard let resolver = server.access else { return nil }
    do throws(AccessControlError) {
      let authorizer = try resolver.authorizer(for: token)
      return Subscription.Permissions(
        authorizer: authorizer, audience: StreamAuthorization(token, authorizer, resolver),
        isAnonymous: token.isEmpty || token == ACLToken.anonymousSecret.revealed)
    } catch {
      throw GRPCStatus(.permissionDenied, ServerError.tokenNotFound.description)
    }
  }

  /// The subject of a request.
  static func subject(_ request: SubscribeRequest) throws(GRPCStatus) -> TopicSubject {
    guard let topic = StreamTopic(rawValue: request.topic), topic != .unknown else {
      throw GRPCStatus(.invalidArgument, "unknown topic \(request.topic)")
    }
    let peer = request.namedSubject?.peerName ?? request.peerName
    switch topic {
    case .serviceHealth, .serviceHealthConnect:
      let name = request.namedSubject?.key ?? request.key
      guard !request.wildcardSubject, !name.isEmpty else {
        throw GRPCStatus(.invalidArgument, "topic \(topic) requires the name of a service as its subject")
      }
      return .health(name.folded, connect: topic == .serviceHealthConnect, peer: peer.folded)
    case .serviceList where peer.isEmpty:
      guard request.wildcardSubject else {
        throw GRPCStatus(.invalidArgument, "topic \(topic) requires a wildcard subject")
      }
      return .serviceNames
    default: throw GRPCStatus(.unimplemented, "topic \(topic) is not supported")
    }
  }

  // MARK: Other datacenters

  private func forward(
    _ message: ByteBuffer, to datacenter: String, _ call: GRPCServerCall, metadata: HPACKHeaders
  ) throws(GRPCStatus) -> any GRPCCallHandler {
    guard server.members.datacenters.contains(datacenter) else {
      throw GRPCStatus(.unavailable, ServerError.noPathToDatacenter(datacenter).description)
    }
    let all = server.members.candidates(in: datacenter).map(\.rpcAddress).shuffled()
    let preferred = remoteServers.preferred(among: all)
    let servers = preferred + all.filter { !preferred.contains($0) }
    guard !servers.isEmpty else {
      throw GRPCStatus(.unavailable, ServerError.datacenterUnreachable(datacenter).description)
    }
    let forwarded = ForwardedSubscription(call, in: datacenter, remoteServers.users, metadata: metadata)
    connect(forwarded, Array(message.readableBytesView), to: servers[...])
    return forwarded
  }

  /// Connects to the first reachable server.
  private func connect(_ forwarded: ForwardedSubscription, _ request: [UInt8], to servers: ArraySlice<String>) {
    guard let address = servers.first else { return }
    forwarded.wait(at: address)
    connections.connection(to: address) { [self] result in
      if case .failure = result, servers.count > 1 {
        connect(forwarded, request, to: servers.dropFirst())
      } else {
        forwarded.take(result, request)
      }
    }
  }
}

extension ProtobufMessage {
  init(_ message: ByteBuffer) throws(ProtobufError) {
    let result = message.withUnsafeReadableBytes { bytes in
      Result { () throws(ProtobufError) in try Self(protobuf: bytes) }
    }
    self = try result.get()
  }
}

/// A subscription served by another server. Messages are forwarded unchanged, with backpressure.
private final class ForwardedSubscription: GRPCCallHandler, GRPCResponses, ServerUser, @unchecked Sendable {
  // Sendable: mutable state is used on the loop of `call` only.

  private let call: GRPCServerCall
  private let metadata: HPACKHeaders
  private var remoteCall: GRPCClientCall?

  private let users: ServerUsers
  private var server: ServerUsers.Server

  init(_ call: GRPCServerCall, in datacenter: String, _ users: ServerUsers, metadata: HPACKHeaders) {
    self.metadata = metadata
    self.call = call
    self.users = users
    server = ServerUsers.Server(address: "", datacenter: datacenter)
  }

  func wait(at address: String) {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      users.remove(self, at: server)
      server.address = address
      users.add(self, at: server)
    }
  }

  /// The subscriber subscribes again, and is forwarded to a better server.
  func leave(server address: String) {
    ended(GRPCStatus(.unavailable, "server \(address) is unresponsive or has lost the leader"))
  }

  func take(_ connection: Result<GRPCConnection, GRPCStatus>, _ request: [UInt8]) {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      switch connection {
      case .success(let connection):
        call.sendHead()
        remoteCall = connection.call(SubscribeService.path, request, metadata: metadata, self)
      case .failure(let status): call.finish(status)
      }
    }
  }

  // MARK: The other server

  func received(_ message: ByteBuffer) {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      call.send(ByteBuffer(grpcMessage: message.readableBytesView))
      if !call.isWritable { remoteCall?.setReading(false) }
    }
  }

  func ended(_ status: GRPCStatus) { call.onLoop { [call] in call.finish(status) } }

  // MARK: The subscriber

  func becameWritable() { remoteCall?.setReading(true) }

  func ended() {
    users.remove(self, at: server)
    remoteCall?.cancel()
    remoteCall = nil
  }
}
