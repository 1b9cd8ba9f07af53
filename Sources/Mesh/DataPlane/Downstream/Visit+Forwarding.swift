import Basics
import Model
import NIOCore
import ProconsulTelemetry

extension Visit: Origin {
  // MARK: Bytes

  func forward(by chain: Chain) {
    let passage = Passage(worker.loop.now)
    connection.onClose.append { [self] in
      passage.end = worker.loop.now
      report(passage)
    }
    let cluster =
      chain.settings.goesByServerName
      ? worker.clustersByServerName[arrival.serverName] : worker.clusters[chain.settings.cluster ?? ""]
    connect(to: cluster, passage, retries: Exchange.harmlessRetries)
  }

  private func connect(to wanted: Cluster?, _ passage: Passage, retries: Int) {
    func fail(_ failure: Failure) {
      passage.failure = failure
      connection.abort()
    }
    let start = worker.loop.now
    guard let (cluster, instance) = wanted?.choose(hash: nil, avoiding: passage.instance, arrival, start) else {
      if let wanted { worker.complain("no healthy instance", ["service": wanted.settings.service]) }
      return fail(wanted == nil ? .noRoute : .noInstance)
    }
    (passage.cluster, passage.instance) = (cluster, instance)
    if cluster.breakers.connections.hasReached(cluster.settings.limits?.maxConnections) { return fail(.overflow) }
    instance.active += 1
    cluster.connect(to: instance.endpoint) { [self] other in
      cluster.record(instance, succeeded: other != nil, since: start, worker.loop.now)
      guard let other else {
        instance.active -= 1
        return retries > 0 && connection.isOpen ? connect(to: wanted, passage, retries: retries - 1) : fail(.connect)
      }
      other.onClose.append { instance.active -= 1 }
      Tunnel.join(connection, other, passage)
    }
  }

  // MARK: Requests

  func admit(_ request: Head, _ passage: Passage) -> Admission {
    guard let chain, let routes = chain.routes else { return .refused(.noRoute) }
    switch chain.normalization?.apply(to: request, goesByPaths: chain.goesByPaths) {
    case .passes, nil: break
    case .isRejected:
      worker.count(.malformedRequest)
      return .refused(.malformed)
    case .isRedirected:
      let response = Head(status: 307)
      response.headers.add("location", request.target)
      return .answered(response)
    }
    stamp(request, passage, chain)
    if let grant {
      let claims =
        chain.providers.isEmpty
        ? [:] : chain.providers.claims(of: request, keys: worker.keys.keys, now: WallClock.seconds)
      guard grant.allows(request, claims: claims) else {
        worker.count(.denied)
        return .refused(.denied)
      }
      passage.judged = (request.authority, claims)
    }
    guard chain.rateLimit?.admits(passage.start) != false else {
      worker.count(.rateLimited)
      return .refused(.rateLimited)
    }
    let mirror = mirror(request, chain)
    let admission = routes.admit(request, passage, source: arrival.source?.description ?? "", worker)
    if case .routed(let plan) = admission { (plan.tryTimeout, plan.mirror) = (chain.tryTimeout, mirror) }
    return admission
  }

  /// The headers that the proxy vouches for, or adds where they are missing.
  private func stamp(_ request: Head, _ passage: Passage, _ chain: Chain) {
    request.headers["x-forwarded-client-cert"] = chain.settings.http?.tellsCaller == true ? introduction : nil
    if request.headers["x-forwarded-proto"] == nil {
      request.headers.add("x-forwarded-proto", chain.tls == nil ? "http" : "https")
    }
    if request.headers["x-request-id"] == nil { request.headers.add("x-request-id", worker.random.requestID()) }
    if let ratio = worker.spans?.sampleRatio {
      passage.trace = TraceContext(continuing: request.headers, sampleRatio: ratio, &worker.random)
      passage.trace?.write(to: &request.headers)
    }
  }

  /// Copies the head before a route changes it.
  private func mirror(_ request: Head, _ chain: Chain) -> (([Part]) -> Void)? {
    guard let (upstream, fraction) = chain.mirror, !request.isUpgrade, let routes = worker.upstreamRoutes[upstream],
      Double.random(in: 0..<1, using: &worker.random) < fraction
    else { return nil }
    let copy = Head(request.method, request.target, authority: request.authority, request.headers)
    (copy.length, copy.acceptsTrailers) = (request.length, request.acceptsTrailers)
    copy.headers["x-consul-mirror"] = "true"
    return { [worker] parts in Errand([.head(copy, ends: parts.count == 1)] + parts.dropFirst(), by: routes, worker) }
  }

  func began(_ exchange: Exchange, _ passage: Passage) {
    if grant != nil { exchanges[ObjectIdentifier(passage)] = (exchange, passage) }
  }

  func upgraded(_ passage: Passage) { upgrade = passage }

  func report(_ passage: Passage) {
    if !exchanges.isEmpty { exchanges[ObjectIdentifier(passage)] = nil }
    passage.count()
    worker.accessLog?.write(passage, self)
    worker.spans?.add(passage, isInbound: chain?.direction == .inbound)
    worker.observers.tap.tell(passage, self)
  }
}

extension SeededRandom {
  /// A UUID of version 4.
  fileprivate mutating func requestID() -> String {
    var bits = UInt128(next()) << 64 | UInt128(next())
    return String(unsafeUninitializedCapacity: 36) { text in
      for index in 0..<36 {
        let digit = UInt8(truncatingIfNeeded: bits) & 15
        switch index {
        case 8, 13, 18, 23: text[index] = UInt8(ascii: "-")
        case 14: text[index] = UInt8(ascii: "4")
        default:
          text[index] = Hexadecimal.digit(index == 19 ? 8 | digit & 3 : digit)
          bits >>= 4
        }
      }
      return 36
    }
  }
}
