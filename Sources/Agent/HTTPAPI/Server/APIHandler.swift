import Basics
import Logging
package import NIOCore
import ProconsulAuthorization
package import ProconsulHTTPServer
import ProconsulKernel
package import ProconsulRoutes
import ProconsulTelemetry

/// Handles the requests of one event loop: takes them through the gate, waits for their bodies and for the lookup of their tokens,
/// and passes them to their endpoints.
final class APIHandler: RequestHandler {
  let gate: Gate
  let resources: LoopResources
  private let load: LoopLoad?
  private let watchTurns: LoopTurns
  /// The ten-second period in which a rejected connection was last logged.
  private var refusalLoggedIn: UInt64 = 0
  private static let refusedConnections = MetricsRegistry.shared.counter(
    "overload.refused", [MetricLabel("work", "connections")])

  init(_ gate: Gate, _ resources: LoopResources) {
    self.gate = gate
    self.resources = resources
    watchTurns = .forWatches()
    resources.page = gate.api.ledger.newPage()
    load = gate.api.overload?.load(of: resources.loop)
  }

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    var decision = gate.decide(request)
    let response = gate.api.audit != nil || Tracer.shared.isEnabled ? observe(request, &decision, response) : response
    switch consume decision {
    case .malformed: return .reject
    case .respond(let direct):
      send(direct, response)
      return .respond
    case .handle(let admitted):
      if request.head.body == .none {
        begin(consume admitted, response)
        return .respond
      }
      // Archives are too large for memory.
      let spool =
        admitted.route.bodyLimit == .snapshot
        ? BodySpool(in: gate.api.settings.temporaryDirectory, on: resources.loop) : nil
      return .readBody(limit: gate.bodyLimit(admitted.route), into: spool) { [self] body in
        switch body {
        case .success(let bytes):
          var admitted = admitted
          admitted.request.body = bytes
          admitted.observer?.audited?.received(body: Array(bytes.readableBytesView))
          admitted.request.spooled = spool?.finish()
          begin(admitted, response)
        case .failure(.tooLarge(let size)): send(gate.tooLarge(admitted.route, size: size), response)
        case .failure(.notStored(let reason)): send(DirectResponse(.server(reason)), response)
        }
      }
    }
  }

  func isEssential(_ request: IncomingRequest) -> Bool {
    guard case .handle(let admitted) = gate.decide(request), !admitted.request.isBlocking else { return false }
    return gate.router.endpoints[admitted.endpoint].outranksConnectionLimit(request.method)
  }

  func refusedConnection(from address: String, limit: Int) {
    Self.refusedConnections.increment()
    let period = MonotonicClock.now() / 10_000_000_000
    guard exchange(&refusalLoggedIn, with: period) != period else { return }
    gate.api.logger.warning(
      "rejecting connections or streams from a client over its limit; see limits.http_max_conns_per_client",
      metadata: ["from": "\(address)", "limit": "\(limit)"])
  }

  private func observe(_ request: IncomingRequest, _ decision: inout Gate.Decision, _ response: ResponseWriter)
    -> ResponseWriter
  {
    var response = response
    if case .handle(var admitted) = decision {
      let route = (gate.router.endpoints[admitted.endpoint].path, admitted.request.isBlocking)
      admitted.observer = RequestObserver(request, route: route, gate.api)
      response.observer = admitted.observer
      decision = .handle(admitted)
    } else {
      response.observer = RequestObserver(request, route: nil, gate.api)
    }
    return response
  }

  /// Continues with a request once the throttle of its address allows it. A blocking query also waits for its turn.
  private func begin(_ admitted: consuming AdmittedRequest, _ response: ResponseWriter) {
    switch admission(of: admitted) {
    case .now:
      guard admitted.request.isBlocking else { return resolve(admitted, response) }
      let turns = watchTurns.queue(of: resources.loop)
      if turns.admitsNow() { resolve(admitted, response) } else { turns.add(postpone(admitted, response)) }
    case .after(let wait): resources.loop.assumeIsolated().scheduleTask(in: wait, postpone(admitted, response))
    case .refused:
      var refusal = DirectResponse(HTTPError(ServerError.throttled))
      refusal.head.headers.append(("Retry-After", "1"))
      send(refusal, response)
    }
  }

  private func admission(of admitted: borrowing AdmittedRequest) -> ThrottleEnforcer.Admission {
    let api = gate.api
    guard let throttles = api.throttles else { return .now }
    let isSampled = api.callers?.isDue() == true
    guard isSampled || throttles.isActive else { return .now }
    let address = admitted.request.incoming.client.address
    let route = gate.router.endpoints[admitted.endpoint].path
    if isSampled {
      api.callers?.add(address: address, token: admitted.request.token ?? api.settings.defaultToken(), operation: route)
    }
    return throttles.admit(address: address, to: route)
  }

  /// - Returns: a closure that resumes the request, unless its client has disconnected by then.
  private func postpone(_ admitted: AdmittedRequest, _ response: ResponseWriter) -> () -> Void {
    let postponed = PostponedRequest(admitted, response)
    response.deferred(to: postponed)
    return { [self] in
      if postponed.response.isOpen { resolve(postponed.admitted, postponed.response) }
    }
  }

  /// Runs a request once its token is resolved.
  private func resolve(_ admitted: consuming AdmittedRequest, _ response: ResponseWriter) {
    guard let token = gate.unresolvedToken(of: admitted) else { return run(admitted, response) }
    let unresolved = PostponedRequest(admitted, response)
    response.deferred(to: unresolved)
    let resolved = resources.loop.hopping { [self] in
      if unresolved.response.isOpen { run(unresolved.admitted, unresolved.response) }
    }
    gate.api.resolver.find(token, resolved)
  }

  private func run(_ admitted: consuming AdmittedRequest, _ response: ResponseWriter) {
    let exchange: Exchange
    do throws(HTTPError) {
      exchange = try gate.exchange(for: &admitted, response, resources)
    } catch {
      return send(DirectResponse(error), response)
    }
    let span = admitted.observer?.span
    let isDispensable =
      admitted.request.method.isSafe && !gate.router.endpoints[admitted.endpoint].traits.contains(.essentialReads)
    admit(exchange, isDispensable: isDispensable) { span.asParent { gate.run(&admitted, exchange) } }
    if exchange.isOpen { response.deferred(to: exchange) }
  }

  /// Runs a request, or rejects it under overload. Writes are limited on the leader, where they queue.
  private func admit(_ exchange: Exchange, isDispensable: Bool, _ run: () -> Void) {
    guard isDispensable, let load else { return run() }
    if exchange.admitWatch(), load.run(for: exchange.caller.hashValue, run) { return }
    exchange.fail(HTTPError(ServerError.overloaded(elsewhere: true)))
  }

  private func send(_ direct: DirectResponse, _ response: ResponseWriter) {
    response.send(direct.head.status, text: direct.body) { direct.head.write(to: &$0, gate.api.settings) }
  }
}

/// A request that waits for its turn, or for its token to be looked up.
private final class PostponedRequest: PendingResponse {
  let admitted: AdmittedRequest
  let response: ResponseWriter
  let isLongLived = false
  let isWaiting = true

  init(_ admitted: AdmittedRequest, _ response: ResponseWriter) {
    self.admitted = admitted
    self.response = response
  }

  func cancel() {}
}

extension HTTPServer {
  /// Serves the API. `API.update` takes effect with the next request, even on open connections.
  ///
  /// - Parameters:
  ///   - group: the event loops that connections run on; it outlives the server.
  ///   - report: is told of clients that do not get as far as a request.
  package convenience init(api: API, group: any EventLoopGroup, report: @escaping HandshakeProblem.Report) {
    self.init(Gate(api: api), group: group, report: report)
  }

  convenience init(_ gate: Gate, group: any EventLoopGroup, report: @escaping HandshakeProblem.Report) {
    let api = gate.api
    let sharedBodies = SharedBodies()
    self.init(group: group, limits: { api.settings.limits }, timeouts: api.settings.timeouts, report: report) { loop in
      APIHandler(
        gate, LoopResources(loop: loop, sharedBodies: sharedBodies, showsDefaultScope: api.hasTenancy))
    }
  }
}
