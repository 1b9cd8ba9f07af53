import Model
package import NIOCore
import NIOHPACK
package import ProconsulGRPC
import ProconsulKernel
package import ProconsulServer

/// The service `subscribe.StateChangeSubscription`: agents subscribe to the health of services instead of polling (wire/rpc.md,
/// section 10.1).
package struct SubscribeService: Sendable {
  static let path = "/subscribe.StateChangeSubscription/Subscribe"
  /// The path for non-default namespaces. Older servers reject it, whereas at `path` they would answer from the default
  /// namespace.
  static let scopedPath = "/subscribe.StateChangeSubscription/SubscribeInNamespace"
  /// The metadata that subscribers send. Consul names its gRPC library here.
  static let metadata: HPACKHeaders = ["user-agent": "proconsul"]
  /// The metadata key for `ReadPosition.accessIndex`. A request carries the access index of the subscriber's view, and
  /// a response carries the stream's.
  static let accessIndexName = "proconsul-access-index"
  /// The metadata key for the index of the subscriber's view. The subscriber sends it even when it asks for a snapshot.
  static let viewIndexName = "proconsul-view-index"

  private let server: ServerNode
  private let local: LocalSubscriptions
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
    local = LocalSubscriptions(server, group: group)
  }

  package func register(in grpc: inout GRPCServer) {
    for path in [Self.path, Self.scopedPath] {
      grpc.serverStreaming(path) { [self] request, message, call in
        do throws(GRPCStatus) {
          return try begin(message, request.metadata, call)
        } catch {
          call.finish(error)
          return nil
        }
      }
    }
  }

  static func path(in scope: Scope) -> String { scope.isDefault ? path : scopedPath }

  static func accessIndex(in metadata: HPACKHeaders) -> UInt64? {
    metadata.first(name: accessIndexName).flatMap { UInt64($0) }
  }

  private func begin(_ message: ByteBuffer, _ metadata: HPACKHeaders, _ call: GRPCServerCall) throws(GRPCStatus)
    -> any GRPCCallHandler
  {
    let request: SubscribeRequest
    do throws(ProtobufError) {
      request = try SubscribeRequest(message)
    } catch {
      throw GRPCStatus(.internal, "grpc: error unmarshalling request: \(error)")
    }
    if !request.datacenter.isEmpty, request.datacenter != server.datacenter {
      var forwarded = Self.metadata
      forwarded.add(contentsOf: metadata[Self.viewIndexName].map { (Self.viewIndexName, $0) })
      return try forward(message, to: request.datacenter, call, path: Self.path(in: request.scope), metadata: forwarded)
    }
    return try local.begin(request, metadata, call)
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
      return .health(name.folded, connect: topic == .serviceHealthConnect, peer: peer.folded, scope: request.scope)
    case .serviceList where peer.isEmpty && request.scope.isDefault:
      guard request.wildcardSubject else {
        throw GRPCStatus(.invalidArgument, "topic \(topic) requires a wildcard subject")
      }
      return .serviceNames
    default: throw GRPCStatus(.unimplemented, "topic \(topic) is not supported")
    }
  }

  // MARK: Other datacenters

  private func forward(
    _ message: ByteBuffer, to datacenter: String, _ call: GRPCServerCall, path: String, metadata: HPACKHeaders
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
    let forwarded = ForwardedSubscription(call, in: datacenter, remoteServers.users, path: path, metadata: metadata)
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
    self = try message.withUnsafeReadableBytes { (bytes) throws(ProtobufError) in try Self(protobuf: bytes) }
  }
}

/// A subscription served by another server. Messages are forwarded unchanged, with backpressure.
private final class ForwardedSubscription: GRPCCallHandler, GRPCResponses, ServerUser, Sendable {
  /// The state that only the event loop may access.
  private final class Confined {
    var remoteCall: GRPCClientCall?
    var server: ServerUsers.Server

    init(server: ServerUsers.Server) {
      self.server = server
    }
  }

  private let call: GRPCServerCall
  private let path: String
  private let metadata: HPACKHeaders
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  private let users: ServerUsers

  init(_ call: GRPCServerCall, in datacenter: String, _ users: ServerUsers, path: String, metadata: HPACKHeaders) {
    self.path = path
    self.metadata = metadata
    self.call = call
    self.users = users
    box = .makeBoxSendingValue(
      Confined(server: ServerUsers.Server(address: "", datacenter: datacenter)), eventLoop: call.loop)
  }

  func wait(at address: String) {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      users.remove(self, at: confined.server)
      confined.server.address = address
      users.add(self, at: confined.server)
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
        confined.remoteCall = connection.call(path, request, metadata: metadata, self)
      case .failure(let status): call.finish(status)
      }
    }
  }

  // MARK: The other server

  func received(_ message: ByteBuffer) {
    call.onLoop { [self] in
      guard call.isOpen else { return }
      call.send(ByteBuffer(grpcMessage: message.readableBytesView))
      if !call.isWritable { confined.remoteCall?.setReading(false) }
    }
  }

  func ended(_ status: GRPCStatus) { call.onLoop { [call] in call.finish(status) } }

  // MARK: The subscriber

  func becameWritable() { confined.remoteCall?.setReading(true) }

  func ended() {
    users.remove(self, at: confined.server)
    confined.remoteCall?.cancel()
    confined.remoteCall = nil
  }
}
