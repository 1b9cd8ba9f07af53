import Model
package import NIOCore
import ProconsulAuthorization
package import ProconsulEnrollment
import ProconsulKernel
package import ProconsulOperator
import ProconsulRPCFraming
package import ProconsulServer
package import ProconsulTelemetry

/// The RPC methods of a server: for each name the type of its argument and the function that executes it.
///
/// Forwarded requests and responses keep their bytes: only the server that executes a request has to understand all of it.
package final class RPCMethods: Sendable {
  package struct Settings: Sendable {
    /// Limit of a request in bytes.
    package var requestBytesMax = RPCArgument.bytesMax
    /// Nil if calls are not audited.
    package var audit: AuditLog?
    /// Collects diagnostics of this server's process, on a thread that may block.
    package var vitals: (@Sendable (_ token: String) -> ServerStats)?
    /// The settings for telling client agents the CAs in this server's TLS files.
    package var authorities: AutoEncryptSettings?
    /// Timeout for the rest of a request, unless it keeps making progress.
    package var requestTimeout = TimeAmount.seconds(10)

    package init() {}
  }

  typealias Completion = @Sendable (Result<ByteBuffer, RPCFailure>) -> Void
  typealias Method = @Sendable (ByteBuffer, any EventLoop, @escaping Completion) -> (any PendingQuery)?
  /// The first parameter is `ScopedMethod.scope`.
  typealias NamespacedMethod =
    @Sendable (Scope?, ByteBuffer, any EventLoop, @escaping Completion) -> (any PendingQuery)?

  /// A registered method.
  struct Entry {
    let perform: NamespacedMethod
    /// Whether the method is a read that may be rejected under overload.
    var isDispensable = false
  }

  let settings: Settings
  let backend: ClusterBackend
  private let methods: [String: Entry]
  private let services: Set<String>
  let reads: Set<String>

  package init(_ backend: ClusterBackend, server: ServerNode, settings: Settings = Settings()) {
    self.settings = settings
    self.backend = backend
    var table = RPCMethodTable(backend: backend, server: server)
    table.registerAll()
    if let vitals = settings.vitals { table.registerVitals(vitals) }
    if let authorities = settings.authorities { table.registerAuthorities(authorities) }
    reads = table.reads
    methods = table.methods
    services = Set(table.methods.keys.compactMap { $0.split(separator: ".").first.map(String.init) })
  }

  /// The methods for agents without a certificate.
  ///
  /// - Parameter settings: nil if the server issues no certificates; calls are then rejected.
  package convenience init(uncertified backend: ClusterBackend, server: ServerNode, _ settings: AutoEncryptSettings?) {
    self.init(forStrangers: backend, server: server) { $0.registerUncertified(settings) }
  }

  /// The methods for one connection of a machine that enrolls.
  ///
  /// - Parameter address: the IP address of the machine.
  package convenience init(
    enrollment service: EnrollmentService, from address: String, _ backend: ClusterBackend, server: ServerNode
  ) {
    self.init(forStrangers: backend, server: server) { table in
      table.thisServer(EnrollmentCall.authoritiesMethod) { (_, _: RPCEmpty) throws(ServerError) in
        try service.authorities()
      }
      table.answer(EnrollmentCall.method) {
        (call: EnrollmentCall, _, completion: @escaping RPCAnswer<EnrollmentAnswer>) in
        Task {
          do throws(ServerError) {
            completion(.success(try await service.answer(call, from: address)))
          } catch {
            completion(.failure(error))
          }
        }
      }
    }
  }

  private init(forStrangers backend: ClusterBackend, server: ServerNode, register: (inout RPCMethodTable) -> Void) {
    var limits = Settings()
    // A certificate request is small, and the caller is not authenticated.
    limits.requestBytesMax = 64 << 10
    self.settings = limits
    self.backend = backend
    var table = RPCMethodTable(backend: backend, server: server)
    register(&table)
    methods = table.methods
    services = []
    reads = []
  }

  /// The names of all methods.
  package var names: [String] { methods.keys.sorted() }

  func has(_ name: String) -> Bool { methods[name] != nil }

  func isDispensable(_ name: String) -> Bool { methods[name]?.isDispensable ?? false }

  /// Executes a call. `completion` runs on `loop`, once.
  /// - Returns: the pending query of a blocking call.
  func perform(
    _ name: String, in scope: Scope? = nil, _ body: ByteBuffer, on loop: any EventLoop,
    _ completion: @escaping Completion
  ) -> (any PendingQuery)? {
    if let method = methods[name] { return method.perform(scope, body, loop, completion) }
    let parts = name.split(separator: ".", omittingEmptySubsequences: false)
    if parts.count != 2 {
      completion(.failure(.illFormed(name)))
    } else {
      completion(.failure(services.contains(String(parts[0])) ? .unknownMethod(name) : .unknownService(name)))
    }
    return nil
  }
}

/// Receives the result of a call.
typealias RPCAnswer<Reply> = @Sendable (Result<Reply, ServerError>) -> Void

/// Builds the method table.
struct RPCMethodTable {
  let backend: ClusterBackend
  let server: ServerNode
  private(set) var methods: [String: RPCMethods.Entry] = [:]
  private(set) var reads: Set<String> = []
  private let replies = ReplyEncoder()

  init(backend: ClusterBackend, server: ServerNode) {
    self.backend = backend
    self.server = server
  }

  mutating func register(_ name: String, _ method: @escaping RPCMethods.Method) {
    register(namespaced: name) { scope, body, loop, completion in
      if scope?.isDefault ?? true { return method(body, loop, completion) }
      completion(.failure(RPCFailure(.notNamespaced(name))))
      return nil
    }
  }

  private mutating func register(namespaced name: String, _ method: @escaping RPCMethods.NamespacedMethod) {
    precondition(methods[name] == nil, "\(name) is registered twice")
    // Client agents that cannot resolve tokens would deny every request.
    methods[name] = RPCMethods.Entry(perform: method, isDispensable: reads.contains(name) && !name.hasPrefix("ACL."))
  }

  // MARK: Kinds of methods

  /// A read of the state. The options determine which server executes it.
  ///
  /// This and the other generic kinds of method are compiled once: a copy for each method would double this module's time to compile.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  mutating func read<Query: ReadQuery>(_ query: Query.Type) {
    reads.insert(Query.method)
    register(namespaced: Query.method) { [backend, replies] scope, body, loop, completion in
      do throws(MessagePackError) {
        return try ReceivedRead<Query>(body, in: scope, backend, replies, on: loop, completion).start()
      } catch {
        completion(.failure(.undecodable(error)))
        return nil
      }
    }
  }

  /// A write, executed by the leader.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  mutating func write<Request: WriteRequest>(_ type: Request.Type) {
    write(Request.method) { (backend, request, scope) throws(ServerError) in
      try backend.redirect(Request.self, &request, in: scope)
    } _: { (request: Request.Request, call) in
      call.perform { () throws(ServerError) in try Request(request: request) }
    }
  }

  /// A method that covers several operations; `choose` selects one by the request and must check permissions itself where it
  /// uses no `WriteRequest`. `redirect` returns whether it changed the request's datacenter or token.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  mutating func write<Arguments: RPCWriteRequest>(
    _ name: String,
    redirect: @escaping @Sendable (ClusterBackend, inout Arguments, Scope) throws(ServerError) -> Bool = {
      backend, request, _ in
      backend.redactToken(&request)
    },
    _ choose: @escaping @Sendable (Arguments, RPCWriteCall) throws(ServerError) -> Void
  ) {
    register(namespaced: name) { [backend, server] scope, body, loop, completion in
      var request: Arguments
      do throws(MessagePackError) {
        request = try Arguments(decoding: body, whole: true, acceptsOptInFields: scope != nil)
      } catch {
        completion(.failure(.undecodable(error)))
        return nil
      }
      let isChanged: Bool
      do throws(ServerError) {
        isChanged = try redirect(backend, &request, scope ?? .default)
      } catch {
        completion(.failure(RPCFailure(error)))
        return nil
      }
      let forwarded = backend.forwarded(&request, body, isChanged: isChanged).keeping(scope)
      return backend.route(
        RouteRequirements(write: name, datacenter: request.datacenter), forwarded, on: loop, completion
      ) {
        [request] completion in
        let call = RPCWriteCall(
          server: server, scope: scope ?? .default, token: request.token, loop: loop, completion: completion)
        server.whenResolved(request.token, on: loop) {
          do throws(ServerError) {
            try choose(request, call)
          } catch {
            call.fail(error)
          }
        }
        return nil
      }
    }
  }

  /// A method that this server executes itself, leader or not.
  mutating func thisServer<Arguments: Record, Reply: FieldValue>(
    _ name: String, _ answer: @escaping @Sendable (ServerNode, Arguments) throws(ServerError) -> Reply
  ) {
    register(name) { [server] body, _, completion in
      do {
        completion(.success(.messagePack(try answer(server, try Arguments(decoding: body)))))
      } catch let error as MessagePackError {
        completion(.failure(.undecodable(error)))
      } catch let error as ServerError {
        completion(.failure(RPCFailure(error)))
      } catch {
        completion(.failure(RPCFailure("\(error)")))
      }
      return nil
    }
  }

  /// A method with its own implementation. `completion` may be called on any thread.
  mutating func answer<Arguments: Record, Reply: FieldValue>(
    _ name: String,
    _ answer: @escaping @Sendable (Arguments, any EventLoop, @escaping RPCAnswer<Reply>) -> Void
  ) {
    register(name) { body, loop, completion in
      guard let request = Arguments.decode(body, orFail: completion) else { return nil }
      answer(request, loop) { result in
        let result = result.map { ByteBuffer.messagePack($0) }.mapError { RPCFailure($0) }
        if loop.inEventLoop { completion(result) } else { loop.execute { completion(result) } }
      }
      return nil
    }
  }

  /// An operator method, executed by the leader.
  ///
  /// - Parameter permission: nil if none is needed.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  mutating func leader<Arguments: RPCReadRequest, Reply: FieldValue>(
    _ name: String, _ permission: Permission? = .operatorRead,
    _ answer: @escaping @Sendable (ServerNode, Arguments) throws(ServerError) -> Reply
  ) {
    register(name) { [backend, server] body, loop, completion in
      guard var request = Arguments.decode(body, orFail: completion) else { return nil }
      let options = request.options.queryOptions(in: .default, datacenter: request.datacenter)
      let forwarded = backend.forwarded(&request, body)
      return backend.route(RouteRequirements(aboutServers: name, options), forwarded, on: loop, completion) {
        [request] completion in
        server.whenResolved(request.options.token, on: loop) {
          do throws(ServerError) {
            if let permission { try server.require(permission, token: request.options.token) }
            completion(.success(.messagePack(try answer(server, request))))
          } catch {
            completion(.failure(error))
          }
        }
        return nil
      }
    }
  }
}

extension FieldValue {
  /// The arguments of a call; nil if they do not decode, which completes the call with an error.
  static func decode(_ body: ByteBuffer, orFail completion: RPCMethods.Completion) -> Self? {
    do throws(MessagePackError) {
      return try Self(decoding: body)
    } catch {
      completion(.failure(.undecodable(error)))
      return nil
    }
  }
}

extension ServerNode {
  /// Checks the permission for a request that is neither a query nor a write.
  /// - Throws: `ServerError.denied` or `.tokenNotFound`.
  func require(_ permission: Permission, token: String) throws(ServerError) {
    try requestAccess(token, in: .default)?.require(permission)
  }
}

extension RPCMethods {
  typealias LocalCompletion = @Sendable (Result<ByteBuffer, ServerError>) -> Void
}

/// A received write that this server executes.
struct RPCWriteCall: Sendable {
  let server: ServerNode
  let scope: Scope
  let token: String
  let loop: any EventLoop
  let completion: RPCMethods.LocalCompletion

  func require(_ permission: Permission) throws(ServerError) { try server.require(permission, token: token) }

  func perform<Request: WriteRequest>(_ make: () throws(ServerError) -> Request) {
    do throws(ServerError) {
      let request = try make()
      server.write(request, in: scope, datacenter: "", token: token, on: loop) { [completion] result in
        do throws(ServerError) {
          completion(.success(.messagePack(try request.response(try result.get()))))
        } catch {
          completion(.failure(error))
        }
      }
    } catch {
      completion(.failure(error))
    }
  }

  func done(_ result: Result<Void, ServerError>) {
    completion(result.map { ByteBuffer.messagePack(RPCEmpty()) })
  }

  func fail(_ error: ServerError) { completion(.failure(error)) }
}
