import Model
import NIOCore
import NIOSSL
import ProconsulProxySpec

/// What a worker does with the connections of one socket.
struct Listener {
  let settings: ProxyListener
  private(set) var chains: [Chain]
  private let fallback: Chain?

  init(_ settings: ProxyListener, _ configuration: Configuration, _ worker: Worker) {
    self.settings = settings
    chains = settings.allChains.enumerated().map {
      Chain($1, of: settings, tls: configuration.listenerTLS[settings.place]?[$0], worker)
    }
    fallback = settings.defaultChain == nil ? nil : chains.popLast()
  }

  /// The most specific one that fits.
  func chain(for arrival: Arrival) -> Chain? {
    chains.compactMap { chain in chain.condition.rank(arrival).map { (chain, $0) } }.max { $0.1 < $1.1 }?.0 ?? fallback
  }
}

final class Chain {
  let settings: ListenerChain
  let condition: ChainCondition
  let direction: TrafficDirection
  /// Nil also where TLS is wanted and cannot be had.
  let tls: NIOSSLContext?
  /// Nil for bytes.
  let routes: Routes?
  let normalization: RequestNormalization?
  let goesByPaths: Bool
  let providers: [JWTProvider]
  let rateLimit: TokenBucket?
  let tryTimeout: TimeAmount
  let mirror: (upstream: String, fraction: Double)?
  /// By the URI of the caller.
  private var grants: [String: Grant] = [:]

  init(_ settings: ListenerChain, of listener: ProxyListener, tls: NIOSSLContext?, _ worker: Worker) {
    let snapshot = worker.configuration.snapshot
    (self.settings, self.tls, condition, direction) = (
      settings, tls, ChainCondition(settings.match), listener.direction
    )
    routes = settings.http.map { http in
      Routes(http.routes ?? worker.configuration.routeTables[http.routeTable] ?? RouteTable(), worker)
    }
    normalization = settings.http?.normalization ?? settings.callers.map { _ in RequestNormalization() }
    goesByPaths = settings.goesByPaths
    let names = settings.callers?.tokenProviderNames ?? []
    providers = snapshot.tokenProviders.filter { names.contains($0.name) }
    rateLimit =
      settings.callers != nil || snapshot.kind == ServiceKind.apiGateway ? worker.configuration.rateLimit : nil
    let options = settings.http?.builtIn ?? BuiltInRequestOptions()
    tryTimeout =
      options.perTryTimeoutMs > 0 ? .milliseconds(Int64(Int32(clamping: options.perTryTimeoutMs))) : .unlimited
    mirror = options.mirrorTo.isEmpty ? nil : (options.mirrorTo, options.mirrorPercent / 100)
  }

  /// Nil where nobody is asked who they are.
  func grant(for caller: Caller?, _ worker: Worker) -> Grant? {
    guard let policy = settings.callers else { return nil }
    guard let caller else { return Grant(allows: false) }
    do throws(Pattern.Invalid) {
      if grants[caller.uri] == nil {
        grants[caller.uri] = try policy.grant(for: caller, trustDomain: worker.configuration.snapshot.trustDomain)
      }
    } catch {
      worker.complain("an intention cannot be understood, and denies", ["error": error.reason])
    }
    return grants[caller.uri] ?? Grant(allows: false)
  }

  /// Whether an intention denies the service to call itself. The default does not count: a tap is no call.
  func forbidsTap(by caller: Caller, _ worker: Worker) -> Bool {
    guard var policy = settings.callers else { return true }
    policy.allowsByDefault = true
    return (try? policy.grant(for: caller, trustDomain: worker.configuration.snapshot.trustDomain))?.allowsNothing
      ?? true
  }

  /// Whether a connection that began under another chain can go on under this one.
  func continues(_ other: Chain) -> Bool {
    settings.tls?.requiresCaller == other.settings.tls?.requiresCaller && (routes == nil) == (other.routes == nil)
  }
}
