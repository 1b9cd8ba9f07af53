import Basics

/// Sends requests to one of several servers, chosen at random, and moves to another when that one fails.
actor ServerPool: Transport {
  private struct Server {
    let address: AgentAddress
    let transport: any Transport
  }

  /// How many servers a read is sent to. A write is sent once, because it may have had its effect.
  private static let readAttempts = 3
  /// When the servers are away, all proxies look for them. That must not overwhelm DNS.
  private static let lookupInterval = Duration.seconds(5)

  private let find: ServerFinder
  private let connect: @Sendable (ClientConfiguration) throws -> any Transport
  private let moved: @Sendable (AgentAddress) -> Void
  private var known: [ClientConfiguration] = []
  private var lookedUpAt: ContinuousClock.Instant?
  /// The servers that have failed since the last success, or since all of them had.
  private var failed: [AgentAddress] = []
  private var current: Server?

  init(
    find: @escaping ServerFinder, connect: @escaping @Sendable (ClientConfiguration) throws -> any Transport,
    moved: @escaping @Sendable (AgentAddress) -> Void
  ) {
    self.find = find
    self.connect = connect
    self.moved = moved
  }

  func send(_ request: WireRequest) async throws -> APIResponse {
    var attemptsLeft = request.method == "GET" ? Self.readAttempts : 1
    while true {
      attemptsLeft -= 1
      let server = try await server(for: request)
      do {
        let response = try await server.transport.send(request)
        if Self.blamesServer(response) { leave(server) } else { failed = [] }
        return response
      } catch {
        try Task.checkCancellation()
        leave(server)
        if attemptsLeft > 0 { continue }
        let path = request.path.prefix { $0 != "?" }
        throw ClientError.noResponse(
          method: request.method, url: server.address.origin + path, cause: ConnectionFailure(ofRequest: error))
      }
    }
  }

  func shutdown() async {
    await current.take()?.transport.shutdown()
  }

  private static func blamesServer(_ response: APIResponse) -> Bool { response.status >= 500 || response.status == 429 }

  private func server(for request: WireRequest) async throws -> Server {
    if let current { return current }
    let unsent = { ClientError.noResponse(method: request.method, url: request.origin, cause: $0) }
    do {
      try await lookUp()
    } catch {
      // The servers of the last lookup may still be there while DNS is not.
      if known.isEmpty { throw unsent(ConnectionFailure(error)) }
    }
    // Another request may have chosen one meanwhile.
    if let current { return current }
    if known.allSatisfy({ failed.contains($0.address) }) { failed = [] }
    guard let chosen = known.filter({ !failed.contains($0.address) }).randomElement() else {
      throw unsent(ConnectionFailure(.other, "no server was found"))
    }
    let server = Server(address: chosen.address, transport: try connect(chosen))
    current = server
    moved(chosen.address)
    return server
  }

  private func lookUp() async throws {
    if let lookedUpAt, !known.isEmpty, lookedUpAt.duration(to: .now) < Self.lookupInterval { return }
    lookedUpAt = .now
    let found = try await find()
    if !found.isEmpty { known = found }
  }

  /// Requests in progress keep their connections, which close afterwards.
  private func leave(_ server: Server) {
    guard current?.address == server.address else { return }
    current = nil
    failed.append(server.address)
  }
}

/// Returns a configuration for each server that exists now.
package typealias ServerFinder = @Sendable () async throws -> [ClientConfiguration]
