import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel

/// The catalog operations that synchronisation needs. Completions run on `loop`.
protocol CatalogAccess: Sendable {
  func view(
    node: String, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CatalogView, ServerError>) -> Void)

  func register(
    _ request: RegisterRequest, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Bool, ServerError>) -> Void)

  func deregister(
    _ request: DeregisterRequest, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Bool, ServerError>) -> Void)
}

/// The catalog behind a `Backend`.
struct BackendCatalog: CatalogAccess {
  private let backend: any Backend
  private let writer: FencedWriter

  init(backend: any Backend) {
    self.backend = backend
    writer = FencedWriter(BackendWriter(backend: backend))
  }

  func view(
    node: String, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<CatalogView, ServerError>) -> Void
  ) {
    let options = QueryOptions(in: scope, token: token)
    backend.query(CatalogNodeServices(node: node), options, on: loop) { services in
      switch services {
      case .failure(let error): completion(.failure(error))
      case .success(let services):
        backend.query(HealthNodeChecks(node: node), options, on: loop) { checks in
          // The servers treat an unknown name as a prefix of a node id.
          let found = services.value.flatMap { $0.node.value.node.isSameName(as: node) ? $0 : nil }
          completion(checks.map { Self.view(found, checks: $0.value.filter { $0.value.scope == scope }) })
        }
      }
    }
  }

  private static func view(_ found: NodeServices?, checks: [Row<HealthCheck>]) -> CatalogView {
    CatalogView(
      node: found?.node.value, services: found?.services.map(\.value) ?? [], checks: checks.map(\.value))
  }

  func register(
    _ request: RegisterRequest, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Bool, ServerError>) -> Void
  ) {
    writer.write(CatalogRegister(request), in: scope, token: token, on: loop, completion)
  }

  func deregister(
    _ request: DeregisterRequest, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Bool, ServerError>) -> Void
  ) {
    writer.write(CatalogDeregister(request), in: scope, token: token, on: loop, completion)
  }
}

extension QueryOptions {
  init(in scope: Scope, token: String) {
    self.init(in: scope)
    self.token = token
  }
}
