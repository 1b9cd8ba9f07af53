import Basics
import Model
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes

/// `/v1/connect/intentions` and `/v1/agent/connect/authorize`: who may call whom.
extension Endpoints {
  static let intentions: [Endpoint] = [
    Endpoint(
      "/v1/connect/intentions", [.metaOnFailure],
      Route(
        .get, .servers, in: .namespaceOrAll, Intentions.list,
        doc: .init("Lists intentions.", needs: "intention:read", parameters: ["filter"])),
      Route(
        .post, .servers, in: .namespace, Intentions.create,
        doc: .init("Creates an intention with an ID, for older clients.", needs: "intention:write"))),
    Endpoint(
      "/v1/connect/intentions/match", [.metaOnFailure, .consistency],
      Route(
        .get, .servers, in: .namespace, Intentions.match,
        doc: .init(
          "Lists the intentions that apply to a source or destination, by precedence.", needs: "intention:read",
          parameters: ["by", "name", "cached"]))),
    Endpoint(
      "/v1/connect/intentions/check", [],
      Route(
        .get, .servers, in: .namespace, Intentions.check,
        doc: .init(
          "Reports whether a source may connect to a destination.", needs: "service:read",
          parameters: ["source", "destination", "source-type"]))),
    Endpoint(
      "/v1/connect/intentions/exact", [],
      Route(
        .get, .servers, in: .namespace, Intentions.readExact,
        doc: .init(
          "Shows the intention between two services.", needs: "intention:read", parameters: ["source", "destination"])),
      Route(
        .put, .servers, in: .namespace, Intentions.upsert,
        doc: .init(
          "Creates or replaces the intention between two services.", needs: "intention:write",
          parameters: ["source", "destination"])),
      Route(
        .delete, .servers, in: .namespace, Intentions.deleteExact,
        doc: .init(
          "Deletes the intention between two services.", needs: "intention:write",
          parameters: ["source", "destination"]))),
    Endpoint(
      "/v1/connect/intentions/", [],
      Route(
        .get, .servers, in: .namespace, Intentions.readByID,
        doc: .init("Shows an intention by ID, for older clients.", suffix: ":id", needs: "intention:read")),
      Route(
        .put, .servers, in: .namespace, Intentions.update,
        doc: .init("Updates an intention by ID, for older clients.", suffix: ":id", needs: "intention:write")),
      Route(
        .delete, .servers, in: .namespace, Intentions.deleteByID,
        doc: .init("Deletes an intention by ID, for older clients.", suffix: ":id", needs: "intention:write"))),
    Endpoint(
      "/v1/agent/connect/authorize", [],
      Route(
        .post, .handler, in: .namespace, Intentions.authorize,
        doc: .init("Decides whether a client certificate's identity may connect to a service.", needs: "service:write"))
    ),
  ]
}

enum Intentions {
  private static let notFound = HTTPError.notFound(MatchedPhrase.intentionNotFound)

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let filter = try FilterParameter<Intention>(request)
    exchange.read(IntentionList(), options) { answer in
      filter.select(from: answer.value.intentions, for: exchange) { found in
        exchange.list(exchange.head(answer, options), found) { $1.encodeJSON(&$0) }
      }
    }
  }

  static func match(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    guard let by = request.query["by"] else { throw .server("?by is missing; add by=source or by=destination") }
    guard let side = IntentionSide(rawValue: by) else {
      throw .server("Unknown value for ?by; use by=source or by=destination")
    }
    let texts = request.query.all("name")
    let services = try texts.map { (text) throws(HTTPError) in try end(text, of: "name", request) }
    guard let scope = services.first?.scope else { throw .server("?name is missing; add name=SERVICE") }
    guard !scope.isAllNamespaces, services.allSatisfy({ $0.scope == scope }) else {
      throw .badRequest("The names are in several namespaces; query one namespace at a time")
    }
    options.scope = scope
    let names = request.acceptsNamespaces ? texts : services.map(\.name)
    exchange.readCached(IntentionMatch(services.map(\.name), as: side), options) { [options] answer in
      let found = Dictionary(zip(names, answer.value), uniquingKeysWith: { first, _ in first })
      exchange.json(exchange.head(answer, options)) {
        found.mapValues { $0.isEmpty && side == .source ? nil : $0 }.encodeJSON(&$0, [])
      }
    }
  }

  static func check(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    options.minIndex = 0
    let (source, destination) = try ends(request)
    if let type = request.query["source-type"], !["", "consul"].contains(type) {
      throw .server("Unknown ?source-type \"\(type)\"; omit it or use consul")
    }
    options.scope = destination.storingScope
    exchange.read(IntentionCheck(source: source, destination: destination.name), options) { answer in
      exchange.json { writer in
        writer.beginObject()
        writer.member("Allowed")
        writer.bool(answer.value)
        writer.endObject()
      }
    }
  }

  // MARK: By source and destination

  static func readExact(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    // `peer:PEER/SERVICE`
    var source = request.query["source"]
    var peer = ""
    if let text = source, text.hasPrefix("peer:") {
      let parts = text.dropFirst("peer:".count).split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2, !parts[0].isEmpty else {
        throw .server("source \"\(text)\" is invalid: use peer:PEER/SERVICE")
      }
      peer = String(parts[0])
      source = String(parts[1])
    }
    let ends = try ends(source, request.query["destination"], request)
    options.scope = ends.destination.storingScope
    read(IntentionGet(.ends(source: ends.source, peer: peer, destination: ends.destination)), options, exchange)
  }

  static func upsert(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let (source, destination) = try ends(request)
    var intention = try request.decode(Intention.self)
    intention.id = ""
    intention.source = source
    intention.destination = destination
    exchange.write(IntentionApply(.upsert, intention), in: destination.storingScope, datacenter: request.datacenter) {
      _ in exchange.bool(true)
    }
  }

  static func deleteExact(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var intention = Intention()
    let (source, destination) = try ends(request)
    intention.source = source
    intention.destination = destination
    exchange.write(IntentionApply(.delete, intention), in: destination.storingScope, datacenter: request.datacenter) {
      _ in exchange.bool(true)
    }
  }

  // MARK: By ID, for older clients

  static func create(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    write(.create, try intention(in: request), request.datacenter, exchange)
  }

  static func readByID(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if let problem = IntentionGet.problem(ofID: request.suffix) { throw .badRequest(problem) }
    read(IntentionGet(.id(request.suffix)), options, exchange)
  }

  static func update(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var intention = try intention(in: request)
    intention.id = request.suffix
    write(.update, intention, request.datacenter, exchange)
  }

  static func deleteByID(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var intention = Intention()
    intention.id = request.suffix
    exchange.write(IntentionApply(.delete, intention), datacenter: request.datacenter) { _ in exchange.bool(true) }
  }

  private static func read(_ query: IntentionGet, _ options: QueryOptions, _ exchange: Exchange) {
    exchange.read(query, options) { answer in
      guard let intention = answer.value else { return exchange.fail(notFound) }
      exchange.json { intention.encodeJSON(&$0) }
    }
  }

  private static func write(_ op: IntentionOp, _ intention: Intention, _ datacenter: String, _ exchange: Exchange) {
    let scope = intention.namesNamespaces ? intention.destination.storingScope : .default
    exchange.write(IntentionApply(op, intention), in: scope, datacenter: datacenter) { id in
      exchange.json { writer in
        writer.beginObject()
        writer.member("ID")
        writer.string(id)
        writer.endObject()
      }
    }
  }

  // MARK: Names

  /// The intention in the body. A source or destination without a namespace is in the request's namespace.
  private static func intention(in request: borrowing Request) throws(HTTPError) -> Intention {
    var intention = try request.decode(Intention.self)
    guard request.acceptsNamespaces else { return intention }
    let members = try request.json().object?.filter { $0.value.string?.isEmpty == false } ?? []
    let own = request.scope
    func scope(_ field: String, _ partition: String) -> Scope {
      own.changed(namespace: members.last { $0.key.isSameName(as: field) }?.value.string ?? "", partition: partition)
    }
    intention.source = ServiceName(intention.sourceName, in: scope("SourceNS", intention.sourcePartition))
    intention.destination = ServiceName(
      intention.destinationName, in: scope("DestinationNS", intention.destinationPartition))
    return intention
  }

  private static func ends(_ request: borrowing Request) throws(HTTPError) -> (
    source: ServiceName, destination: ServiceName
  ) {
    try ends(request.query["source"], request.query["destination"], request)
  }

  private static func ends(_ source: String?, _ destination: String?, _ request: borrowing Request) throws(HTTPError)
    -> (source: ServiceName, destination: ServiceName)
  {
    guard let source else { throw .server("?source is missing; add source=SERVICE") }
    guard let destination else { throw .server("?destination is missing; add destination=SERVICE") }
    return (try end(source, of: "source", request), try end(destination, of: "destination", request))
  }

  /// Reads `[[partition/]namespace/]service`. An agent without namespaces ignores all but the service.
  private static func end(_ text: String, of parameter: String, _ request: borrowing Request) throws(HTTPError)
    -> ServiceName
  {
    let problem = "\(parameter) \"\(text)\" is invalid: "
    if text.hasPrefix("peer:") {
      throw .server(problem + "a peer cannot be named here; use the service-intentions config entry")
    }
    let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    if parts.count > 3 { throw .server(problem + "it has too many slashes; use [[PARTITION/]NAMESPACE/]SERVICE") }
    let name = parts.last ?? ""
    guard request.acceptsNamespaces, parts.count > 1 else { return ServiceName(name, in: request.scope) }
    let home = try Namespaces.valid(parts.count == 3 ? Scope(partition: parts[0]) : request.scope.defaultNamespace)
    let namespace = parts[parts.count - 2]
    return ServiceName(
      name, in: namespace == anyService ? home.allNamespaces : try Namespaces.valid(home.with(namespace: namespace)))
  }

  // MARK: Decisions for proxies

  /// A proxy's request to authorize an incoming connection.
  private struct AuthorizeRequest: Record {
    var target = ""
    var clientCertURI = ""
    var clientCertSerial = ""

    static let schema = Schema<AuthorizeRequest>("structs.ConnectAuthorizeRequest") {
      $0.field("Target", \.target)
      $0.field("ClientCertURI", \.clientCertURI)
      $0.field("ClientCertSerial", \.clientCertSerial)
    }
  }

  static func authorize(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let asked = try request.decode(AuthorizeRequest.self)
    if asked.target.isEmpty { throw .badRequest("Target is empty; set it to the destination service") }
    guard let identity = SPIFFEIdentity(uri: asked.clientCertURI) else {
      throw .badRequest("ClientCertURI is not a SPIFFE ID of the mesh; send the URI SAN of the client's certificate")
    }
    guard let source = identity.service, source.scope.isDefault || api.hasTenancy else {
      let place = api.hasTenancy ? "" : " in the default namespace"
      throw .badRequest("ClientCertURI does not identify a service\(place)")
    }
    try exchange.permissions.require(.serviceWrite(asked.target))
    var options = request.readOptions(exchange)
    options.minIndex = 0
    if api.settings.usesCache { options.cache = CacheFreshness() }
    let allowsByDefault = api.settings.allowsIntentionsByDefault
    @Sendable func respond(_ isAuthorized: Bool, _ reason: String) {
      exchange.json(exchange.head()) { writer in
        writer.beginObject()
        writer.member("Authorized")
        writer.bool(isAuthorized)
        writer.member("Reason")
        writer.string(reason)
        writer.endObject()
      }
    }
    let decide: @Sendable () -> Void = { [options] in
      exchange.readCached(IntentionMatch([asked.target], as: .destination), options) { answer in
        let decision = IntentionDecision(
          source: source, among: answer.value.first ?? [], allowsByDefault: allowsByDefault)
        respond(decision.isAllowed, decision.reason)
        guard decision.isAllowed else { return }
        audit(AuditedCall(from: source, to: ServiceName(asked.target, in: options.scope)), decision, options, exchange)
      }
    }
    if source.scope.isInSamePartition(as: request.scope) { return decide() }
    exchange.readCached(ImportingPartitions(service: asked.target), options) { answer in
      if answer.value.contains(source.partition) { return decide() }
      respond(false, "The service is not exported to partition \(source.partition)")
    }
  }

  /// Records an allowed connection if a denial in audit mode would block it.
  private static func audit(
    _ call: AuditedCall, _ decision: IntentionDecision, _ options: QueryOptions, _ exchange: Exchange
  ) {
    guard let journal = exchange.api.components[AuditJournal.self] else { return }
    var call = call
    call.count = 1
    call.first = WallClock.now()
    call.last = call.first
    if let intention = decision.intention {
      if intention.auditsDenial { journal.note(call, token: options.token) }
      return
    }
    exchange.api.cache.read(ConfigEntryGet(.mesh, "mesh"), options, on: exchange.loop) { [call] result in
      if (try? result.get())?.value?.as(MeshDefaults.self)?.auditsDefaultDeny == true {
        journal.note(call, token: options.token)
      }
    }
  }
}

extension ServiceName {
  /// The namespace that stores the intentions with this destination.
  fileprivate var storingScope: Scope { scope.isAllNamespaces ? scope.defaultNamespace : scope }
}
