package import Model
package import NIOCore
package import ProconsulAuthorization
package import ProconsulGRPC
import ProconsulKernel
package import ProconsulServer
package import ProconsulTelemetry
import Synchronization

/// The services on the gRPC ports that programs without an agent start with, such as consul-dataplane
/// (docs/reference/grpc-api.md). They are made of the backend's queries and writes, so every agent serves them.
package final class PublicServices: Sendable {
  /// A DNS query in wire format, with its caller.
  package struct DNSQuestion: Sendable {
    package let message: [UInt8]
    /// Whether the response has to fit a datagram.
    package let isDatagram: Bool
    /// "" if the caller has sent none.
    package let token: String
    package let client: SocketAddress?
    /// The scope of names that have no namespace or partition; nil for the agent's own scope.
    package let scope: Scope?
  }

  /// Answers a query on the event loop where it is called; with nil if the message is not one.
  package typealias DNSResponder =
    @Sendable (DNSQuestion, any EventLoop, @escaping @Sendable ([UInt8]?) -> Void) -> Void

  /// How often the tokens of streams are checked, and the servers compared. Gossip reports its changes at once, but the
  /// Raft configuration and the catalog do not.
  private static let checkInterval = TimeAmount.seconds(2)

  private let backend: any Backend
  private let members: MemberTable
  private let hasTenancy: Bool
  private let tokens: TokenCheck
  private let writes: PublicWrites
  private let servers: ServerWatches
  private let roots: RootWatches
  private let dns: DNSResponder?
  private let timer = Mutex<RepeatedTask?>(nil)

  /// - Parameters:
  ///   - resolver: nil without ACLs.
  ///   - isDryRun: whether ACLs deny nothing.
  ///   - dns: nil if DNS is disabled.
  package init(
    _ backend: ClusterBackend, members: MemberTable, resolver: (any AuthorizerResolver)?, isDryRun: Bool,
    audit: AuditLog?, dns: DNSResponder?
  ) {
    self.backend = backend
    self.members = members
    hasTenancy = backend.hasTenancy
    self.dns = dns
    tokens = TokenCheck(resolver: isDryRun ? nil : resolver)
    writes = PublicWrites(backend, resolver: resolver, audit: audit, hasTenancy: hasTenancy)
    servers = ServerWatches(members: members, server: backend.server, tokens: tokens)
    roots = RootWatches(backend: backend, tokens: tokens)
  }

  package func register(in grpc: inout GRPCServer) {
    writes.register(in: &grpc)
    grpc.publicMethod("dataplane.DataplaneService/GetSupportedDataplaneFeatures", EmptyMessage.self) {
      [tokens] _, call in
      tokens.check(call) { refusal in
        if let refusal { call.fail(refusal) } else { call.answer(FeaturesResponse.supported) }
      }
      return nil
    }
    grpc.publicMethod("dataplane.DataplaneService/GetEnvoyBootstrapParams", BootstrapRequest.self) {
      [backend, tokens, hasTenancy] in
      try BootstrapLookup($0, $1, backend: backend, tokens: tokens, hasTenancy: hasTenancy).start()
      return nil
    }
    grpc.publicMethod("serverdiscovery.ServerDiscoveryService/WatchServers", WatchServersRequest.self) { [servers] in
      try servers.begin($0, $1)
    }
    grpc.publicMethod("connectca.ConnectCAService/WatchRoots", EmptyMessage.self) { [roots] in try roots.begin($1) }
    grpc.publicMethod("dns.DNSService/Query", DNSExchange.self) { [self] request, call in
      try query(request, call)
      return nil
    }
  }

  /// - Parameter loop: runs the timer.
  package func start(on loop: any EventLoop) {
    members.observeServers { [weak self] in
      guard let self else { return }
      // Under the lock, so that nothing is scheduled after `stop`.
      timer.withLock { [servers] in if $0 != nil { loop.execute { servers.update() } } }
    }
    let task = loop.scheduleRepeatedTask(initialDelay: Self.checkInterval, delay: Self.checkInterval) { [weak self] _ in
      guard let self else { return }
      servers.update()
      for stream in streams.flatMap(\.all) { stream.check() }
    }
    timer.withLock { $0 = task }
  }

  /// Ends all streams with UNAVAILABLE, so that their callers turn to another server.
  package func stop() {
    timer.withLock { $0.take() }?.cancel()
    for open in streams { open.stop() }
  }

  private var streams: [OpenStreams] { [servers.lan, servers.wan, roots.streams] }

  private func query(_ request: DNSExchange, _ call: PublicCall) throws(GRPCStatus) {
    guard let transport = DNSExchange.Transport(rawValue: request.transport) else {
      throw GRPCStatus(.invalidArgument, "the request names no known protocol; set PROTOCOL_TCP or PROTOCOL_UDP")
    }
    guard let dns else { throw GRPCStatus(.failedPrecondition, "DNS is disabled on this agent; set ports.dns") }
    let scope = hasTenancy ? try Scope(namespace: call.namespace, partition: call.partition, hasTenancy: true) : nil
    let question = DNSQuestion(
      message: request.message.bytes, isDatagram: transport == .udp, token: call.token,
      client: call.stream.remoteAddress, scope: scope)
    dns(question, call.loop) { response in
      guard let response else { return call.fail(GRPCStatus(.invalidArgument, "msg is not a DNS query")) }
      call.answer(DNSExchange(message: .init(bytes: response)))
    }
  }
}
