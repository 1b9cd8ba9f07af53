import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulKernel
import ProconsulMeshRules

/// `GetEnvoyBootstrapParams`: finds a proxy in the catalog, with central configuration merged in.
struct BootstrapLookup: Sendable {
  private let request: BootstrapRequest
  private let backend: any Backend
  private let tokens: TokenCheck
  private let call: PublicCall
  /// The proxy's namespace; nil until it has been derived from the token.
  private var scope: Scope?

  private var node: String { request.nodeName.isEmpty ? request.nodeID : request.nodeName }
  private var proxyID: String { request.proxyID.isEmpty ? request.serviceID : request.proxyID }

  init(_ request: BootstrapRequest, _ call: PublicCall, backend: any Backend, tokens: TokenCheck, hasTenancy: Bool)
    throws(GRPCStatus)
  {
    self.request = request
    self.backend = backend
    self.tokens = tokens
    self.call = call
    scope =
      try Scope(namespace: request.namespace, partition: request.partition, hasTenancy: hasTenancy)
      ?? (hasTenancy ? nil : .default)
    guard request.nodeName.isEmpty != request.nodeID.isEmpty else {
      throw GRPCStatus(.invalidArgument, "the request must name one node; set either node_name or node_id")
    }
    if proxyID.isEmpty { throw GRPCStatus(.invalidArgument, "the request names no proxy; set proxy_id") }
  }

  /// Any server may answer, so that proxies start without a leader. Only the leader can confirm that one does not exist.
  func start(_ consistency: QueryOptions.Consistency = .stale) {
    guard let scope else {
      return tokens.resolve(call) { result in
        var lookup = self
        lookup.scope = (try? result.get())?.ownScope ?? .default
        lookup.start()
      }
    }
    var query = CatalogNodeServices(node: node)
    query.mergesConfiguration = true
    var options = QueryOptions(in: scope)
    options.token = call.token
    options.consistency = consistency
    backend.query(query, options, on: call.loop) { result in
      switch result {
      case .failure(let error): call.fail(GRPCStatus(public: error, invalid: .unavailable))
      case .success(let answer):
        if let found = answer.value, isRequested(found.node.value),
          let proxy = found.services.first(where: { $0.value.id == proxyID })
        {
          return respond(proxy.value, on: found.node.value)
        }
        if consistency == .stale { start(.leaseBased) } else { reportAbsence(isFiltered: answer.isFiltered) }
      }
    }
  }

  /// The query also takes a name for an ID, and the beginning of an ID for the whole.
  private func isRequested(_ found: Node) -> Bool {
    (request.nodeName.isEmpty ? found.id : found.node).lowercased() == node.lowercased()
  }

  private func respond(_ service: NodeService, on node: Node) {
    let proxy = service.proxy.value
    let identity = service.kind == ServiceKind.connectProxy ? proxy.destinationServiceName : service.service
    var response = BootstrapResponse(
      service: identity, namespace: service.scope.namespace, partition: service.scope.partition,
      datacenter: backend.datacenter,
      config: proxy.config, nodeName: node.node, identity: identity)
    if proxy.accessLogs.enabled {
      do throws(JSONError) {
        let log: Dynamic = ["name": "Consul Listener Filter Log", "typedConfig": try proxy.accessLogs.envoyLogger()]
        response.accessLogs = [log.json]
      } catch {
        return call.fail(GRPCStatus(.failedPrecondition, "the proxy's AccessLogs.JSONFormat is not JSON: \(error)"))
      }
    }
    call.answer(response)
  }

  /// A proxy that the token may not see cannot be told from one that does not exist.
  private func reportAbsence(isFiltered: Bool) {
    let place = "\(proxyID.goQuoted) on the node \(node.goQuoted)"
    let missing = GRPCStatus(.notFound, "the catalog has no service \(place); register the proxy first")
    let hidden = GRPCStatus(
      public: .permissionDenied(
        "the token sees no service \(place); it needs service:read on the proxy and node:read on its node"))
    guard ACLToken.isAnonymous(secret: call.token) else { return call.fail(isFiltered ? hidden : missing) }
    // Anonymous callers are not told whether a result was filtered.
    tokens.resolve(call) { result in
      let seesAll =
        (try? result.get().in(scope ?? .default)).map { $0.allows(.nodeReadAll) && $0.allows(.serviceReadAll) } ?? false
      call.fail(seesAll ? missing : hidden)
    }
  }
}
