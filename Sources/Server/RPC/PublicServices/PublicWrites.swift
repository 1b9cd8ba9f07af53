import Model
import NIOCore
import ProconsulACL
package import ProconsulAuthorization
import ProconsulCA
package import ProconsulGRPC
package import ProconsulKernel
package import ProconsulTelemetry

/// The public methods that the leader executes: `Login`, `Logout` and `Sign`. The server port has them too, because that
/// is where Consul's servers forward them.
package struct PublicWrites: Sendable {
  private let backend: any Backend
  private let resolver: (any AuthorizerResolver)?
  private let audit: AuditLog?
  private let hasTenancy: Bool

  /// - Parameters:
  ///   - resolver: names the caller in the audit log; nil without ACLs.
  ///   - audit: nil if calls are not audited.
  package init(_ backend: any Backend, resolver: (any AuthorizerResolver)?, audit: AuditLog?, hasTenancy: Bool) {
    self.hasTenancy = hasTenancy
    self.backend = backend
    self.resolver = resolver
    self.audit = audit
  }

  package func register(in grpc: inout GRPCServer) {
    grpc.publicMethod("acl.ACLService/Login", LoginRequest.self) { [self] request, call in
      try login(request, call)
      return nil
    }
    grpc.publicMethod("acl.ACLService/Logout", LogoutRequest.self) { [self] request, call in
      try logout(request, call)
      return nil
    }
    grpc.publicMethod("connectca.ConnectCAService/Sign", SignRequest.self) { [self] request, call in
      try sign(request, call)
      return nil
    }
  }

  private func login(_ request: LoginRequest, _ call: PublicCall) throws(GRPCStatus) {
    let scope =
      try Scope(namespace: request.namespace, partition: request.partition, hasTenancy: hasTenancy) ?? .default
    let login = Login(authMethod: request.authMethod, bearerToken: request.bearerToken, meta: request.meta)
    write(login, of: scope, as: "ACLService.Login", in: request.datacenter, token: "", call) { result in
      switch result {
      case .success(let token):
        call.answer(LoginResponse(token: .init(accessorID: token.accessorID, secretID: token.secretID)))
      case .failure(.permissionDenied("")):
        let reason = "no binding rule of the auth method \(request.authMethod.goQuoted) grants this identity anything"
        call.fail(GRPCStatus(public: .permissionDenied(reason)))
      case .failure(let error): call.fail(GRPCStatus(public: error, invalid: .unauthenticated))
      }
    }
  }

  private func logout(_ request: LogoutRequest, _ call: PublicCall) throws(GRPCStatus) {
    if request.token.isEmpty {
      throw GRPCStatus(.invalidArgument, "the request names no token; set token to its secret ID")
    }
    let secret = request.token.revealed
    write(Logout(request.token), as: "ACLService.Logout", in: request.datacenter, token: secret, call) { result in
      switch result {
      // A caller that has lost the response can repeat the call.
      case .success, .failure(.tokenNotFound): call.answer(EmptyMessage())
      // Servers remove a local token from the requests that they send to another datacenter.
      case .failure(.accessObjectNotFound) where !["", backend.datacenter].contains(request.datacenter):
        call.fail(GRPCStatus(.invalidArgument, "the token is local to \(backend.datacenter); leave datacenter empty"))
      case .failure(let error): call.fail(GRPCStatus(public: error, invalid: .internal))
      }
    }
  }

  private func sign(_ request: SignRequest, _ call: PublicCall) throws(GRPCStatus) {
    if request.csr.isEmpty { throw GRPCStatus(.invalidArgument, "the request has no CSR; set csr to one in PEM") }
    // The leader's errors arrive as text, in which a malformed CSR could not be told from a CA that fails.
    do throws(ServerError) {
      _ = try LeafSigningRequest(pem: request.csr)
    } catch {
      throw GRPCStatus(.invalidArgument, "the CSR is not valid: \(error)")
    }
    write(ConnectCASign(signingRequest: request.csr), as: "ConnectCAService.Sign", in: "", token: call.token, call) {
      switch $0 {
      case .success(let issued): call.answer(SignResponse(certificate: issued.certPEM))
      case .failure(.invalid(let text)), .failure(.foreignTrustDomain(let text)):
        call.fail(GRPCStatus(.invalidArgument, text))
      case .failure(let error): call.fail(GRPCStatus(public: error, invalid: .unavailable))
      }
    }
  }

  /// The audit event has no body, since these messages carry secrets.
  private func write<Request: WriteRequest>(
    _ request: Request, of scope: Scope = .default, as method: String, in datacenter: String, token: String,
    _ call: PublicCall,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    let audited = audit.map { log in
      var event = AuditEvent(.rpc, method, from: call.stream.remoteAddress?.ipAddress ?? "")
      if !scope.isDefault { event.namespace = scope.description }
      return AuditedRequest(event, token: token, resolver, to: log)
    }
    backend.write(request, in: scope, datacenter: datacenter, token: token, on: call.loop) { result in
      switch result {
      case .success: audited?.ended(.allowed, answer: [])
      case .failure(let error):
        audited?.ended(error.isRefusal ? .denied : .failed, answer: Array(error.description.utf8))
      }
      completion(result)
    }
  }
}
