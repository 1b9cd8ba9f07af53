import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulHTTPServer
import ProconsulKernel
package import ProconsulProxySpec
import ProconsulRoutes

/// `/v1/internal/ui/tap/`: what `consul connect tap` shows, for browsers, which cannot connect to sidecars.
///
/// Each line is a request as JSON, or `{"Proxy": …, "Error": …}` for a sidecar that cannot be tapped.
package struct TrafficTap: Sendable {
  /// Passes on the lines of one sidecar until the task is cancelled. Returns why it has ended before that.
  package typealias Reader =
    @Sendable (
      _ host: String, _ port: Int, ProxyIdentity, _ onLine: @Sendable (String) -> Void
    ) async -> String

  /// The client asks again afterwards, so a token that was revoked sees no more than this.
  private static let duration = TimeAmount.seconds(30)
  private static let sidecarsMax = 32

  private let read: Reader

  package init(_ read: @escaping Reader) { self.read = read }

  static func follow(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard let tap = api.settings.ui.tap else { throw .notFound("The web interface is off") }
    guard ["", api.backend.datacenter].contains(request.datacenter) else {
      throw .badRequest("Only an agent of datacenter \(request.datacenter.goQuoted) can tap its sidecars")
    }
    let service = request.suffix
    var query = HealthServiceNodes(service: service)
    query.connect = true
    var options = QueryOptions(in: request.scope)
    options.token = exchange.token
    exchange.read(query, options) { [options] found in
      let sidecars = found.value.filter { $0.service.value.kind == ServiceKind.connectProxy }
      guard !sidecars.isEmpty else {
        return exchange.fail(.badRequest("No sidecar of \(service) is registered, or the token may not read it"))
      }
      identify(as: service, options, exchange) { tap.stream(sidecars, as: $0, exchange) }
    }
  }

  private static func identify(
    as service: String, _ options: QueryOptions, _ exchange: Exchange,
    _ proceed: @escaping @Sendable (ProxyIdentity) -> Void
  ) {
    var everywhere = options
    everywhere.scope = .default
    exchange.read(ConnectCARoots(), everywhere) { roots in
      let leaves = exchange.api.components.required(LeafCertificates.self)
      exchange.follow(
        leaves.certificate(for: ServiceName(service, in: options.scope), token: options.token, on: exchange.loop) {
          result in
          switch result {
          case .failure(let error): exchange.fail(HTTPError(error))
          case .success(let leaf):
            var identity = ProxyIdentity()
            identity.certificate = leaf.value.certPEM
            identity.privateKey = leaf.value.privateKeyPEM
            identity.roots = roots.value.certificates
            proceed(identity)
          }
        })
    }
  }

  private func stream(_ sidecars: [ServiceInstance], as identity: ProxyIdentity, _ exchange: Exchange) {
    guard exchange.isOpen else { return }
    var head = ResponseHead(.ok, .other("application/x-ndjson"))
    // Otherwise nginx holds the lines back.
    head.headers = [("X-Accel-Buffering", "no")]
    exchange.beginStream(head, .endless)
    let send: @Sendable (String) -> Void = { line in exchange.loop.execute { exchange.stream(line + "\n") } }
    let tasks = sidecars.enumerated().map { place, sidecar in
      Task {
        let service = sidecar.service.value
        let host = service.address.isEmpty ? sidecar.node.value.address : service.address
        let reason =
          place < Self.sidecarsMax
          ? await read(host, service.port, identity, send) : "only \(Self.sidecarsMax) sidecars are tapped at a time"
        if !Task.isCancelled { send(TapFailure(proxy: service.id, error: reason).json) }
      }
    }
    let stop: @Sendable () -> Void = { for task in tasks { task.cancel() } }
    let end = exchange.loop.scheduleTask(in: Self.duration) {
      stop()
      exchange.endStream()
    }
    exchange.onCancel = {
      stop()
      end.cancel()
    }
  }
}

/// A sidecar that cannot be tapped.
struct TapFailure: Record {
  var proxy = ""
  var error = ""

  static let schema = Schema<TapFailure>("TapFailure") {
    $0.field("Proxy", \.proxy)
    $0.field("Error", \.error)
  }
}
