import ProconsulCA
import Model
import Logging
import NIOCore
import NIOHPACK
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulKernel
import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulTelemetry
import ProconsulXDS
import Synchronization

/// Serves state-of-the-world xDS to gRPC clients and servers that have no proxy (docs/guides/proxyless-grpc.md).
///
///     discovery chain ─▶ services ──┬─▶ ProxylessResources ─▶ ProxylessDelivery ─▶ client
///     instances ───────▶ endpoints ─┘   └───────── one ProxylessStream ────────┘
///
/// Services and endpoints are computed and encoded once for all clients with the same token.
package final class ProxylessService: Sendable {
  /// The client or server that a resource name refers to.
  struct Subject: Hashable, Sendable {
    let service: ServiceName
    /// The gRPC server; nil for a client of the service.
    let server: ProxylessServer?
    /// The certificate provider; nil for a client without mutual TLS.
    let provider: CertificateProvider?
  }

  static let path = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources"

  let resolver: any AuthorizerResolver
  /// See `ControlPlane.Settings`.
  let tenancy: Scope?
  let services: SharedComputations<Subject, ServiceOutcome>
  let endpoints: SharedComputations<ProxylessEndpoints, EndpointOutcome>
  let log: ProxylessLog
  private let overload: Overload?
  private let streams = Mutex<[ObjectIdentifier: ProxylessStream]>([:])
  private let readDefaultToken = Mutex<(@Sendable () -> String)?>(nil)

  init(_ watches: QueryWatches, resolver: any AuthorizerResolver, settings: ControlPlane.Settings, logger: Logger) {
    let log = ProxylessLog(logger)
    self.log = log
    self.resolver = resolver
    tenancy = settings.tenancy
    overload = settings.overload
    services = SharedComputations(watches) { Self.outcome(of: $0, settings, from: &$1, log) }
    endpoints = SharedComputations(watches) { Self.outcome(of: $0, from: &$1) }
  }

  func register(in server: inout GRPCServer) {
    server.register(Self.path) { [self] request, call in
      let stream = ProxylessStream(self, call, token: Self.token(of: request))
      // They are counted apart from Envoys, which they thus cannot keep out.
      guard overload?.admitsProxy(beside: streams.withLock({ $0.count })) ?? true else {
        call.finish(ServerShare.exceeded)
        return stream
      }
      changeStreams { $0[ObjectIdentifier(stream)] = stream }
      return stream
    }
  }

  /// - Parameter defaultToken: the current `acl.tokens.default`. Clients without a token wait until there is one to ask.
  package func start(defaultToken: @escaping @Sendable () -> String) {
    readDefaultToken.withLock { $0 = defaultToken }
    check()
  }

  /// Nil before `start`.
  var defaultToken: String? { readDefaultToken.withLock { $0 }?() }

  /// Called every few seconds.
  func check() {
    for stream in streams.withLock({ Array($0.values) }) { stream.check() }
  }

  func stop() {
    for stream in streams.withLock({ Array($0.values) }) {
      stream.end(GRPCStatus(.unavailable, "the agent is shutting down"))
    }
  }

  func remove(_ stream: ProxylessStream) { changeStreams { $0[ObjectIdentifier(stream)] = nil } }

  private func changeStreams(_ change: (inout [ObjectIdentifier: ProxylessStream]) -> Void) {
    streams.withLock { streams in
      change(&streams)
      ControlPlaneMetrics.proxyless.set(streams.count)
    }
  }

  /// "" if the call's metadata has none.
  private static func token(of request: GRPCRequest) -> String {
    if let token = request.metadata.first(name: ProxylessStream.tokenKey), !token.isEmpty { return token }
    let words = request.metadata.first(name: "authorization")?.split(separator: " ", maxSplits: 1) ?? []
    return words.count == 2 && words[0].lowercased() == "bearer" ? String(words[1]) : ""
  }

  private static func outcome(
    of subject: Subject, _ settings: ControlPlane.Settings, from inputs: inout WatchedInputs, _ log: ProxylessLog
  ) -> ServiceOutcome? {
    guard let provider = subject.provider else { return clientOutcome(of: subject, in: nil, from: &inputs, log) }
    guard let trustDomain = inputs.answer(ConnectCARoots(), of: .default)?.trustDomain, !trustDomain.isEmpty else {
      return nil
    }
    guard let server = subject.server else { return clientOutcome(of: subject, in: trustDomain, from: &inputs, log) }
    let callers = CallerPolicy(
      of: subject.service, allowsByDefault: settings.allowsByDefault, hasTenancy: settings.hasTenancy, from: &inputs)
    guard inputs.missing.isEmpty else { return nil }
    do {
      return .served(
        try server.listener(admitting: callers, in: trustDomain, provider) {
          log.warnOnce("a gRPC server cannot enforce an intention", service: server.service, $0)
        })
    } catch {
      return .refused(GRPCStatus(.internal, "the intentions cannot be encoded: \(error)"))
    }
  }

  /// - Parameter trustDomain: nil without mutual TLS.
  private static func clientOutcome(
    of subject: Subject, in trustDomain: String?, from inputs: inout WatchedInputs, _ log: ProxylessLog
  ) -> ServiceOutcome? {
    let name = subject.service
    let service = name.name
    guard let answer = inputs.answer(DiscoveryChainGet(service), of: name.scope) else {
      let refusal = AccessRefusal(.serviceRead(service), in: name.scope, accessor: "", isAnonymous: false)
      return inputs.missing.isEmpty ? .refused(GRPCStatus(.permissionDenied, refusal.description)) : nil
    }
    do {
      let chain = DirectChain(
        try answer.get(), prefix: ProxylessConfiguration.clusterPrefix(of: service), trustDomain: trustDomain)
      let configuration = try ProxylessConfiguration(
        service: service, routes: chain.routes, clusters: chain.clusters, provider: subject.provider)
      for omission in configuration.omissions {
        log.warnOnce("gRPC clients cannot follow part of a service's configuration", service: service, omission)
      }
      return .configured(configuration)
    } catch {
      log.warnOnce("cannot update the configuration of gRPC clients", service: service, "\(error)")
      return nil
    }
  }

  private static func outcome(of endpoints: ProxylessEndpoints, from inputs: inout WatchedInputs) -> EndpointOutcome? {
    // If the token may not read the instances, there are none.
    let instances = endpoints.sources.map { $0.endpoints(from: &inputs) ?? [] }
    guard inputs.missing.isEmpty else { return nil }
    return EndpointOutcome(
      resource: endpoints.resource(instances),
      isProvisional: inputs.isProvisional && !instances.joined().contains(where: \.isHealthy))
  }
}
