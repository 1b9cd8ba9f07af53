import Model
import NIOCore
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulOperator
import ProconsulRoutes

/// `/v1/operator/`: inspecting and managing the servers.
extension Endpoints {
  private static let read = Route.Authorization.requires { _, _ in .operatorRead }
  private static let diagnosis = Route.Authorization.requires { api, _ in api.resolvesNoToken ? nil : .operatorRead }
  private static let serversRead = Route.Authorization.servers { _, _ in .operatorRead }
  private static let serversWrite = Route.Authorization.servers { _, _ in .operatorWrite }
  private static let keyringRead = Route.Authorization.requires { _, _ in .keyringRead }
  private static let keyringWrite = Route.Authorization.requires { _, _ in .keyringWrite }
  private static let write = Route.Authorization.requires { _, _ in .operatorWrite }

  static let operations: [Endpoint] = [
    Endpoint(
      "/v1/operator/raft/configuration", .essentialReads,
      Route(
        .get, read, in: .datacenter, Operations.raftConfiguration,
        doc: .init("Lists the servers in the Raft configuration.", needs: "operator:read"))),
    Endpoint(
      "/v1/operator/raft/peer", .essentialReads,
      Route(
        .delete, write, in: .datacenter, Operations.removePeer,
        doc: .init(
          "Removes a server from the Raft configuration.", needs: "operator:write", parameters: ["id", "address"]))),
    Endpoint(
      "/v1/operator/raft/transfer-leader", .essentialReads,
      Route(
        .post, write, in: .datacenter, Operations.transferLeader,
        doc: .init("Transfers leadership to another server.", needs: "operator:write", parameters: ["id"]))),
    Endpoint(
      "/v1/operator/features", .essentialReads,
      Route(
        .get, read, in: .datacenter, Operations.featureGates,
        doc: .init("Returns 501: there are no feature gates.", needs: "operator:read"))),
    Endpoint(
      "/v1/operator/feature/", .essentialReads,
      Route(
        .get, read, in: .datacenter, Operations.featureGates,
        doc: .init("Returns 501: there are no feature gates.", suffix: ":name", needs: "operator:read")),
      Route(
        .put, write, in: .datacenter, Operations.featureGates,
        doc: .init("Returns 501: there are no feature gates.", suffix: ":name", needs: "operator:write"))),
    Endpoint(
      "/v1/operator/autopilot/configuration", .essentialReads,
      Route(
        .get, serversRead, in: .datacenter, AutopilotEndpoints.configuration,
        doc: .init("Shows the autopilot configuration.", needs: "operator:read")),
      Route(
        .put, serversWrite, in: .datacenter, AutopilotEndpoints.configure,
        doc: .init("Replaces the autopilot configuration.", needs: "operator:write", parameters: ["cas"]))),
    Endpoint(
      "/v1/operator/autopilot/health", .essentialReads,
      Route(
        .get, read, in: .datacenter, AutopilotEndpoints.health,
        doc: .init("Shows the health of the servers, with status 429 if they are unhealthy.", needs: "operator:read"))),
    Endpoint(
      "/v1/operator/autopilot/state", .essentialReads,
      Route(
        .get, read, in: .datacenter, AutopilotEndpoints.state,
        doc: .init("Shows autopilot's full view of the servers.", needs: "operator:read"))),
    Endpoint(
      "/v1/operator/keyring", .essentialReads,
      Route(
        .get, keyringRead, in: .datacenter, KeyringEndpoints.list,
        doc: .init(
          "Lists the gossip encryption keys, and how many members have each key.", needs: "keyring:read",
          parameters: ["relay-factor", "local-only"])),
      Route(
        .post, keyringWrite, in: .datacenter, KeyringEndpoints.install,
        doc: .init("Installs a gossip key on all members.", needs: "keyring:write", parameters: ["relay-factor"])),
      Route(
        .put, keyringWrite, in: .datacenter, KeyringEndpoints.use,
        doc: .init(
          "Makes an installed gossip key the primary one.", needs: "keyring:write", parameters: ["relay-factor"])),
      Route(
        .delete, keyringWrite, in: .datacenter, KeyringEndpoints.remove,
        doc: .init("Removes a gossip key from all members.", needs: "keyring:write", parameters: ["relay-factor"]))),
    Endpoint(
      "/v1/operator/diagnose", .essentialReads,
      Route(
        .get, diagnosis, in: .datacenter, Operations.diagnose,
        doc: .init(
          "Checks this agent, the servers and the catalog for problems.", needs: "operator:read", isAddition: true))),
    Endpoint(
      "/v1/operator/upgrade/finish", .essentialReads,
      Route(
        .put, serversWrite, in: .datacenter, Operations.finishUpgrade,
        doc: .init(
          "Saves a snapshot on the leader and raises the data format, which ends the time for going back.",
          needs: "operator:write", isAddition: true))),
    Endpoint(
      "/v1/operator/usage", [.consistency, .metaOnFailure, .essentialReads],
      Route(
        .get, serversRead, in: .datacenter, Operations.usage,
        doc: .init(
          "Counts nodes, services and instances; with `global`, in every datacenter.", needs: "operator:read",
          parameters: ["global"]))),
  ]
}

extension API {
  var resolvesNoToken: Bool { control.isSetBack || control.reachesNoServer }
}

enum Operations {
  static func featureGates(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    throw HTTPError(.notImplemented, "there are no feature gates: whatever this release supports is on")
  }

  static func raftConfiguration(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    options.minIndex = 0
    exchange.respond(api.control.raftServers(options, on: exchange.loop)) { servers in
      exchange.json { writer in
        writer.beginObject()
        writer.member("Servers")
        writer.array(servers) { $1.encodeJSON(&$0) }
        writer.member("Index")
        writer.integer(0)
        writer.endObject()
      }
    }
  }

  static func diagnose(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard ["", api.backend.datacenter].contains(request.datacenter) else {
      throw .badRequest("Only an agent of datacenter \(request.datacenter.goQuoted) can diagnose it")
    }
    let refusal = exchange.permissions.refusal(of: .operatorRead)
    // The agent may have recovered since the gate let this request through.
    if let refusal, !api.resolvesNoToken { return exchange.failRead(refusal) }
    let examine = refusal != nil || api.control.isSetBack ? api.control.diagnoseOutage : api.control.diagnose
    exchange.respond(examine(exchange.token, exchange.loop)) { diagnosis in
      exchange.json { diagnosis.encodeJSON(&$0) }
    }
  }

  static func finishUpgrade(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(UpgradeFinish(), datacenter: request.datacenter) { done in exchange.json { done.encodeJSON(&$0) } }
  }

  static func requests(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.respond(api.ledger.report(on: exchange.loop)) { report in exchange.json { report.encodeJSON(&$0) } }
  }

  static func removePeer(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.query["id"] ?? ""
    let address = request.query["address"] ?? ""
    if id.isEmpty, address.isEmpty {
      throw .badRequest(
        "No server is named: add ?id=SERVER_ID or ?address=IP:PORT, as listed by /v1/operator/raft/configuration")
    }
    if !id.isEmpty, !address.isEmpty { throw .badRequest("Both ?id and ?address are set; use one of them") }
    var removal = RaftRemovePeerRequest()
    removal.datacenter = request.datacenter
    removal.id = id
    removal.address = address
    removal.token = exchange.token
    exchange.respond(api.control.removePeer(removal, on: exchange.loop))
  }

  static func transferLeader(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = request.query["id"] ?? ""
    exchange.respond(api.control.transferLeadership(to: id, token: exchange.token, on: exchange.loop)) { _ in
      exchange.json { writer in
        writer.beginObject()
        writer.member("Success")
        writer.bool(true)
        writer.endObject()
      }
    }
  }

  /// Counts services and instances in this datacenter (`?dc` is ignored), or with `?global` in all.
  static func usage(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var options = request.readOptions(exchange)
    options.datacenter = ""
    guard request.query.has("global") else {
      return count([api.backend.datacenter][...], options, exchange, counted: [])
    }
    exchange.respond(api.control.datacenters(on: exchange.loop)) { [options] names in
      count(names[...], options, exchange, counted: [])
    }
  }

  private typealias Counted = (datacenter: String, answer: Answer<UsageQuery.Reply>)

  /// Queries the datacenters one at a time.
  private static func count(
    _ names: ArraySlice<String>, _ options: QueryOptions, _ exchange: Exchange, counted: [Counted]
  ) {
    guard let name = names.first else { return show(counted, options, exchange) }
    var there = options
    there.datacenter = name
    exchange.read(UsageQuery(datacenter: name), there) { answer in
      count(names.dropFirst(), options, exchange, counted: counted + [(name, answer)])
    }
  }

  private static func show(_ counted: [Counted], _ options: QueryOptions, _ exchange: Exchange) {
    guard let first = counted.first else { return exchange.failRead(ServerError.noServers) }
    exchange.json(exchange.head(first.answer, options)) { writer in
      writer.beginObject()
      writer.member("Usage")
      writer.beginObject()
      for (datacenter, answer) in counted.sorted(by: { bytewiseLess($0.datacenter, $1.datacenter) }) {
        writer.member(datacenter)
        (answer.value[datacenter] ?? ServiceUsage()).encodeInAPI(&writer)
      }
      writer.endObject()
      first.answer.encodeMeta(&writer, options)
      writer.endObject()
    }
  }
}

extension ServiceUsage {
  fileprivate func encodeInAPI(_ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Services")
    writer.integer(services)
    writer.member("ServiceInstances")
    writer.integer(serviceInstances)
    writer.member("ConnectServiceInstances")
    writer.beginObject()
    for kind in UsageCounts.meshKinds.sorted(by: bytewiseLess) {
      writer.member(kind)
      writer.integer(connectServiceInstances[kind] ?? 0)
    }
    writer.endObject()
    writer.member("BillableServiceInstances")
    writer.integer(billableServiceInstances)
    writer.member("Nodes")
    writer.integer(nodes)
    writer.endObject()
  }
}

extension Answer {
  /// Query metadata that some operator endpoints repeat in the body.
  fileprivate func encodeMeta(_ writer: inout JSONWriter, _ options: QueryOptions) {
    writer.queryMeta(
      index: index, lastContact: lastContactMilliseconds, knownLeader: knownLeader, consistency: options.consistency,
      isFiltered: false)
  }
}
