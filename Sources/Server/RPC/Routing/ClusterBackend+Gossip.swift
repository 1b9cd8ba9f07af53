import Model
package import NIOCore
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulOperator
import ProconsulRPCFraming
import ProconsulServer

/// Requests that use a server's gossip pools.
extension ClusterBackend {
  // MARK: Keys

  /// Lists or changes the gossip keys, in all datacenters unless the request is local.
  ///
  /// The caller has checked the token for this datacenter; the others check it themselves.
  package func keyring(
    _ request: KeyringRequest, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<[KeyringResponse], ServerError>) -> Void
  ) {
    if server != nil { return execute(request, on: loop) { completion($0.map(\.value)) } }
    // A client agent asks a server, because only servers reach the WAN pool and the other datacenters.
    var requirements = RouteRequirements(
      anyServer: "Internal.KeyringOperation", datacenter: datacenter,
      isRead: request.operation == KeyringOperation.list.name)
    requirements.isHeldWithoutLeader = false
    call(requirements, argument(request), on: loop) { (result: Result<KeyringResponses, ServerError>) in
      completion(result.map(\.value))
    }
  }

  /// Executes a request here and, unless it was forwarded, in all other datacenters.
  func execute(
    _ request: KeyringRequest, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<KeyringResponses, ServerError>) -> Void
  ) {
    guard let operation = KeyringOperation(name: request.operation, key: request.key) else {
      return completion(.failure(.invalid("Invalid keyring operation \"\(request.operation)\"")))
    }
    if request.localOnly, operation != .list {
      return completion(
        .failure(.invalid("argument error: LocalOnly can only be used for List operations")))
    }
    guard let gossip = gossip.current else { return completion(.failure(.rejected("gossip is not running"))) }
    Task {
      var result = KeyringResponses()
      let isForAllDatacenters = gossip.hasWAN && !request.localOnly && !request.forwarded
      if isForAllDatacenters {
        result.value.append(await gossip.keyring(operation, relayFactor: request.relayFactor, wan: true))
      }
      result.value.append(await gossip.keyring(operation, relayFactor: request.relayFactor, wan: false))
      if isForAllDatacenters { result.value += await self.callOtherDatacenters(request, on: loop) }
      let all = result
      loop.execute { completion(.success(all)) }
    }
  }

  private func callOtherDatacenters(_ request: KeyringRequest, on loop: any EventLoop) async -> [KeyringResponse] {
    await withTaskGroup(of: (Int, [KeyringResponse]).self) { tasks in
      let others = datacenters.filter { $0 != datacenter }
      for (place, name) in others.enumerated() {
        tasks.addTask { (place, await self.call(name, request, on: loop)) }
      }
      var answers = [[KeyringResponse]](repeating: [], count: others.count)
      for await (place, answer) in tasks { answers[place] = answer }
      return answers.flatMap { $0 }
    }
  }

  /// An unreachable datacenter is reported as one whose members did not respond.
  private func call(_ name: String, _ request: KeyringRequest, on loop: any EventLoop) async -> [KeyringResponse] {
    var forwarded = request
    forwarded.forwarded = true
    forwarded.datacenter = name
    let requirements = RouteRequirements(anyServer: "Internal.KeyringOperation", datacenter: name)
    let result: Result<KeyringResponses, ServerError> = await withCheckedContinuation { continuation in
      call(requirements, argument(forwarded), on: loop) { continuation.resume(returning: $0) }
    }
    switch result {
    case .success(let answer): return answer.value
    case .failure(let error):
      var response = KeyringResponse()
      response.datacenter = name
      response.error = error.description
      return [response]
    }
  }

  // MARK: Events

  /// Sends a user event to all agents of this datacenter.
  func fire(_ request: EventFireRequest) throws(ServerError) {
    guard let gossip = gossip.current else { throw .rejected("gossip is not running") }
    try gossip.fire(event: request.name, payload: request.payload.bytes)
  }

  /// Asks a server of another datacenter to send a user event there.
  package func fireEvent(
    _ name: String, payload: [UInt8], datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    var request = EventFireRequest()
    request.datacenter = datacenter
    request.name = name
    request.payload = Bytes(payload)
    request.options.token = token
    let requirements = RouteRequirements(anyServer: "Internal.EventFire", datacenter: datacenter, isRead: false)
    call(requirements, argument(request), on: loop) { (result: Result<EventFireResponse, ServerError>) in
      completion(result.map { _ in })
    }
  }

  // MARK: Datacenters

  /// The coordinates of all servers, by datacenter. A client asks a server.
  package func datacenterMaps(
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<[DatacenterMap], ServerError>) -> Void
  ) {
    if server != nil { return datacenterMaps(on: loop) { completion(.success($0)) } }
    let requirements = RouteRequirements(anyServer: "Coordinate.ListDatacenters", datacenter: "")
    call(requirements, RPCArgument(RPCEmpty()), on: loop) { (result: Result<RPCList<DatacenterMap>, ServerError>) in
      completion(result.map(\.elements))
    }
  }

  /// The same on a server.
  func datacenterMaps(on loop: any EventLoop, _ completion: @escaping @Sendable ([DatacenterMap]) -> Void) {
    guard let gossip = gossip.current else { return completion([]) }
    Task {
      let maps = await gossip.datacenterMaps()
      loop.execute { completion(maps) }
    }
  }

  /// All known datacenters, nearest first. A client asks a server.
  package func datacenters(
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<[String], ServerError>) -> Void
  ) {
    if server != nil { return completion(.success(datacenters)) }
    let requirements = RouteRequirements(anyServer: "Catalog.ListDatacenters", datacenter: "")
    call(requirements, RPCArgument(DatacentersRequest()), on: loop) { (result: Result<RPCList<String>, ServerError>) in
      completion(result.map(\.elements))
    }
  }

  // MARK: Leader and peers

  /// RPC address of a datacenter's leader, or "" without one.
  package func leaderAddress(
    in datacenter: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<String, ServerError>) -> Void
  ) {
    if let server, isOwn(datacenter) { return completion(.success(server.leaderAddress)) }
    call("Status.Leader", in: datacenter, on: loop, completion)
  }

  /// RPC addresses of a datacenter's Raft peers.
  package func peerAddresses(
    in datacenter: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<[String], ServerError>) -> Void
  ) {
    if let server, isOwn(datacenter) { return completion(.success(server.peerAddresses)) }
    call("Status.Peers", in: datacenter, on: loop) { (result: Result<RPCList<String>, ServerError>) in
      completion(result.map(\.elements))
    }
  }

  private func call<Reply: FieldValue>(
    _ method: String, in datacenter: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Reply, ServerError>) -> Void
  ) {
    var request = DCSpecificRequest()
    request.datacenter = datacenter
    var requirements = RouteRequirements(anyServer: method, datacenter: datacenter)
    requirements.isHeldWithoutLeader = false
    call(requirements, argument(request), on: loop, completion)
  }

  /// Sends a request to another server.
  func call<Reply: FieldValue>(
    _ requirements: RouteRequirements, _ argument: RPCArgument, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Reply, ServerError>) -> Void
  ) {
    _ = route(
      requirements, on: loop, { (result: Result<Reply, RouteError>) in completion(result.mapError(\.serverError)) },
      // Called only if this server could not answer.
      local: { done in
        done(.failure(.noServers))
        return nil
      },
      remote: { [client] address, done in
        client.call(requirements.method, argument, to: address, on: loop) { done($0.decoded(as: Reply.self)) }
      })
  }
}
