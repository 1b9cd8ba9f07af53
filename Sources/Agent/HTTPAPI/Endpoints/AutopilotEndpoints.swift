import Model
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulOperator
import ProconsulRoutes

/// `/v1/operator/autopilot/`: autopilot's configuration and server health.
enum AutopilotEndpoints {
  static func configuration(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(AutopilotGetConfiguration(), options) { answer in
      exchange.json { answer.value.encodeJSON(&$0) }
    }
  }

  static func configure(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let failure = "The body is not a valid autopilot configuration: "
    let json = try request.json(failure: failure)
    let configuration: AutopilotConfiguration
    do throws(DecodingError) {
      configuration = try AutopilotConfiguration(from: json, DecodingContext(.api, refusesUnknown: true))
    } catch {
      throw .badRequest(failure + error.apiText(AutopilotConfiguration.schema.name))
    }
    let expected: UInt64?
    do throws(HTTPError) {
      expected = try request.unsignedParameter("cas")
    } catch {
      throw .badRequest(error.text)
    }
    let change = AutopilotSetConfiguration(configuration, expectedIndex: expected)
    exchange.write(change, datacenter: request.datacenter) { exchange.bool($0) }
  }

  static func health(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = try leaderOptions(request, exchange)
    exchange.respond(api.control.autopilotState(options, on: exchange.loop)) { showHealth($0, exchange) }
  }

  /// Only the leader tracks its followers' health.
  private static func leaderOptions(
    _ request: borrowing Request, _ exchange: Exchange
  ) throws(HTTPError) -> QueryOptions {
    var options = request.readOptions(exchange)
    options.minIndex = 0
    options.consistency = .leaseBased
    return options
  }

  private static func showHealth(_ state: AutopilotState, _ exchange: Exchange) {
    var head = ResponseHead()
    // For monitoring that checks only the status code.
    if !state.isHealthy { head.status = .tooManyRequests }
    exchange.json(head) { writer in
      writer.beginObject()
      writer.member("Healthy")
      writer.bool(state.isHealthy)
      writer.member("FailureTolerance")
      writer.integer(state.failureTolerance)
      writer.member("Servers")
      writer.array(state.servers) { $1.encodeHealth(&$0) }
      writer.endObject()
    }
  }

  static func state(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = try leaderOptions(request, exchange)
    exchange.respond(api.control.autopilotState(options, on: exchange.loop)) { showState($0, exchange) }
  }

  private static func showState(_ state: AutopilotState, _ exchange: Exchange) {
    exchange.json { writer in
      writer.beginObject()
      writer.member("Healthy")
      writer.bool(state.isHealthy)
      writer.member("FailureTolerance")
      writer.integer(state.failureTolerance)
      writer.member("OptimisticFailureTolerance")
      writer.integer(state.optimisticFailureTolerance)
      writer.member("Servers")
      writer.beginObject()
      for server in state.servers.sorted(by: { bytewiseLess($0.observation.id, $1.observation.id) }) {
        writer.member(server.observation.id)
        server.encodeState(&writer)
      }
      writer.endObject()
      writer.member("Leader")
      writer.string(state.leader)
      writer.member("Voters")
      writer.array(state.voters) { $0.string($1) }
      for (name, value) in state.placement {
        writer.member(name)
        value.encodeJSON(&writer, [])
      }
      writer.endObject()
    }
  }
}

extension AutopilotState.Server {
  private func encodeIdentity(_ writer: inout JSONWriter, status: String) {
    for (name, text) in [
      ("ID", observation.id), ("Name", observation.name), ("Address", observation.address),
      (status, observation.nodeStatus), ("Version", observation.version),
    ] {
      writer.member(name)
      writer.string(text)
    }
  }

  private func encodeContact(_ writer: inout JSONWriter) {
    writer.member("LastContact")
    writer.string((observation.lastContact ?? GoDuration(nanoseconds: -1)).description)
    writer.member("LastTerm")
    writer.integer(observation.lastTerm)
    writer.member("LastIndex")
    writer.integer(observation.lastIndex)
    writer.member("Healthy")
    writer.bool(isHealthy)
  }

  fileprivate func encodeHealth(_ writer: inout JSONWriter) {
    writer.beginObject()
    encodeIdentity(&writer, status: "SerfStatus")
    writer.member("Leader")
    writer.bool(isLeader)
    encodeContact(&writer)
    writer.member("Voter")
    writer.bool(observation.isVoter)
    writer.member("StableSince")
    writer.string(Timestamp(unixSeconds: stableSince.unixSeconds).description)
    writer.endObject()
  }

  fileprivate func encodeState(_ writer: inout JSONWriter) {
    writer.beginObject()
    encodeIdentity(&writer, status: "NodeStatus")
    encodeContact(&writer)
    writer.member("StableSince")
    writer.string(stableSince.description)
    for (name, text) in [("RedundancyZone", observation.zone), ("UpgradeVersion", observation.upgradeVersion)]
    where !text.isEmpty {
      writer.member(name)
      writer.string(text)
    }
    writer.member("ReadReplica")
    writer.bool(observation.isReadReplica)
    writer.member("Status")
    writer.string(status)
    writer.member("Meta")
    observation.meta.encodeJSON(&writer, [])
    writer.member("NodeType")
    writer.string(role.rawValue)
    writer.endObject()
  }
}

extension AutopilotState {
  /// The members about zones, read replicas and upgrades, as far as these are in use.
  fileprivate var placement: DynamicObject {
    func ids(_ servers: [Server]) -> Dynamic { .array(servers.map { .string($0.observation.id) }) }
    var members = DynamicObject()
    let zoned = servers.filter { !$0.observation.zone.isEmpty && !$0.observation.isReadReplica }
    var zones = DynamicObject()
    for (zone, own) in Dictionary(grouping: zoned, by: \.observation.zone).sorted(by: { $0.key < $1.key }) {
      zones[zone] = [
        "Servers": ids(own), "Voters": ids(own.filter(\.observation.isVoter)),
        "FailureTolerance": .int(Int64(max(own.count(where: \.isHealthy) - 1, 0))),
      ]
    }
    if !zoned.isEmpty { members["RedundancyZones"] = .object(zones) }
    let replicas = servers.filter(\.observation.isReadReplica)
    if !replicas.isEmpty { members["ReadReplicas"] = ids(replicas) }
    guard let upgrade else { return members }
    var progress = DynamicObject()
    progress["Status"] = .string(upgrade.status.rawValue)
    progress["TargetVersion"] = .string(upgrade.targetVersion)
    let groups = Dictionary(grouping: servers) { server in
      let seen = server.observation
      let version = seen.upgradeVersion == upgrade.targetVersion ? "TargetVersion" : "OtherVersion"
      return version + (seen.isVoter ? "Voters" : seen.isReadReplica ? "ReadReplicas" : "NonVoters")
    }
    for (name, group) in groups.sorted(by: { $0.key < $1.key }) { progress[name] = ids(group) }
    members["Upgrade"] = .object(progress)
    return members
  }
}
