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

  private struct Entry {
    let server: Server
    var users: [ObjectIdentifier: any ServerUser] = [:]
  }

  /// A list, because few servers are in use at a time. An empty entry stays until `servers` is read.
  private let entries = Mutex<[Entry]>([])

  var servers: [Server] {
    entries.withLock { entries in
      entries.removeAll(where: \.users.isEmpty)
      return entries.map(\.server)
    }
  }

  func add(_ user: any ServerUser, at server: Server) {
    entries.withLock { entries in
      let place = entries.firstIndex { $0.server == server } ?? entries.endIndex
      if place == entries.endIndex { entries.append(Entry(server: server)) }
      entries[place].users[ObjectIdentifier(user)] = user
    }
  }

  func remove(_ user: any ServerUser, at server: Server) {
    entries.withLock { entries in
      guard let place = entries.firstIndex(where: { $0.server == server }) else { return }
      entries[place].users[ObjectIdentifier(user)] = nil
    }
  }

  func evict(from server: Server) {
    let evicted = entries.withLock { entries in
      entries.firstIndex { $0.server == server }.map { entries.remove(at: $0).users }
    }
    for user in (evicted ?? [:]).values { user.leave(server: server.address) }
  }
}
