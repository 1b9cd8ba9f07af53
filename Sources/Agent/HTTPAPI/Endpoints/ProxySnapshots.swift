import Model
import NIOCore
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulProxySpec
import ProconsulRoutes

/// `/v1/agent/connect/proxy/ID/snapshot`: a built-in proxy's configuration, including its private key.
enum ProxySnapshots {
  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let path = request.suffix
    guard path.hasSuffix("/snapshot") else { throw .notFound("unknown path: \(path)") }
    let id = String(path.dropLast("/snapshot".count))
    var question = Question(wanted: ProxySnapshotRequest(id: id, in: request.scope, token: exchange.token), request)
    if let node = request.query["node-name"] {
      guard request.method == .get else { throw .badRequest("node-name is for a registered proxy: use GET") }
      return try question.lookUp(on: node, api, exchange)
    }
    // An unregistered proxy sends its own definition. It learns no more than it would by registering.
    var unregistered = request.method == .post ? try request.decode(NodeService.self) : nil
    unregistered?.scope = request.scope
    if let problem = unregistered.flatMap({ $0.problemText ?? PartLimits.problem($0) }) { throw .badRequest(problem) }
    guard let service = unregistered ?? exchange.local.service(id) else { throw .notFound("unknown service ID: \(id)") }
    question.wanted.unregistered = unregistered
    try question.answer(about: service, api, exchange)
  }

  private struct Question: Sendable {
    var wanted: ProxySnapshotRequest
    private let report: String?
    private let options: QueryOptions

    init(wanted: ProxySnapshotRequest, _ request: borrowing Request) {
      self.wanted = wanted
      self.wanted.hash = request.query["hash"] ?? ""
      self.wanted.acceptsChanges = request.query["changes"] != nil
      report = request.query["report"]
      options = request.options
    }

    /// Finds the registration in the catalog, and answers. That needs no leader.
    func lookUp(on node: String, _ api: API, _ exchange: Exchange) throws(HTTPError) {

      if node.isEmpty { throw .badRequest("node-name is empty") }
      var reading = QueryOptions(in: wanted.scope)
      reading.token = exchange.token
      reading.consistency = .stale
      exchange.read(CatalogNodeServices(node: node), reading) { found in
        let service = found.value?.services.first { $0.value.id == wanted.id }?.value
        // The exchange follows one call at a time, and is done with the read only when this closure has returned.
        exchange.loop.execute {
          guard exchange.isOpen else { return }
          do throws(HTTPError) { try answer(about: service, on: node, exchange) } catch { exchange.fail(error) }
        }
      }
    }

    private func answer(about service: NodeService?, on node: String, _ exchange: Exchange) throws(HTTPError) {
      guard let service else {
        throw .notFound("unknown service ID: \(wanted.id) on node \(node), or the token may not read it")
      }
      var question = self
      question.wanted.inCatalog = (node, service.representedService ?? service.service)
      try question.answer(about: service, exchange.api, exchange)
    }

    func answer(about service: NodeService, _ api: API, _ exchange: Exchange) throws(HTTPError) {
      let permission = Permission.serviceWrite(service.representedService ?? service.service)
      try exchange.permissions.require(permission)
      if service.representedService == nil { throw .notFound("service \(wanted.id) is not a proxy") }
      // A proxy looks up its own registration when it starts.
      exchange.permissions.authorizer.willNeed { [.serviceRead(service.service)] }
      var request = wanted
      if let report {
        guard let parsed = try? ProxyReport(json: report.utf8) else { throw .badRequest("the report cannot be read") }
        request.status = ConnectedProxy(id: wanted.id, of: service, parsed)
        request.status?.node = wanted.inCatalog?.node ?? ""
      }
      let call = api.control.snapshot(request, wait: BlockingTime.timeout(options.maxTime), on: exchange.loop) {
        result in
        do throws(HTTPError) { try exchange.permissions.require(permission) } catch { return exchange.fail(error) }
        let found: HashedSnapshot
        do throws(SnapshotPending) {
          found = try result.get()
        } catch {
          let reason = error.waitsFor.isEmpty ? "" : ": the agent waits for " + error.waitsFor.joined(separator: ", ")
          return exchange.fail(.server("the configuration of \(wanted.id) is not known yet\(reason)"))
        }
        var head = ResponseHead()
        head.headers = [("X-Consul-Contenthash", found.hash)]
        if found.isChanges { head.headers.append((SnapshotChanges.header, wanted.hash)) }
        found.json.withUnsafeBytes { exchange.bytes(head, $0) }
      }
      exchange.needs(permission)
      exchange.follow(call)
    }
  }
}
