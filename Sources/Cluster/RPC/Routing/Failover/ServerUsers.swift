import Synchronization

/// A call or stream that is pending on a server.
protocol ServerUser: AnyObject, Sendable {
  /// The server is unusable and a better one exists. Called on any thread.
  func leave(server address: String)
}

/// The pending calls and streams of each server.
final class ServerUsers: Sendable {
  struct Server: Hashable, Sendable {
    var address: String
    /// "" for this agent's own.
    var datacenter = ""
  }

  private let users = Mutex<[Server: [ObjectIdentifier: any ServerUser]]>([:])

  var servers: [Server] { users.withLock { Array($0.keys) } }

  func add(_ user: any ServerUser, at server: Server) {
    users.withLock { $0[server, default: [:]][ObjectIdentifier(user)] = user }
  }

  func remove(_ user: any ServerUser, at server: Server) {
    users.withLock { users in
      users[server]?[ObjectIdentifier(user)] = nil
      if users[server]?.isEmpty == true { users[server] = nil }
    }
  }

  func evict(from server: Server) {
    let evicted = users.withLock { $0.removeValue(forKey: server) } ?? [:]
    for user in evicted.values { user.leave(server: server.address) }
  }
}
