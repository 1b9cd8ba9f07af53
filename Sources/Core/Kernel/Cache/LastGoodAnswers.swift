import Model
import NIOCore

/// What a client agent knows about its servers.
package enum ServerContact: UInt8, Sendable {
  case steady
  /// A server is reachable, but may lack the agent's latest registrations: it has just come back, or has no leader.
  case recovering
  /// No server is reachable. Reads in the default mode still wait, since a server may only be restarting.
  case interrupted
  case outage

  package var isLost: Bool { self == .interrupted || self == .outage }
}

/// When a read falls back to the last good answer.
package enum ReadFallback: Sendable { case never, inOutage, whenInterrupted }

/// The servers' last response to a query. Denials count too, since proxies need them.
package struct CachedResult: Sendable {
  /// How a result differs from the previously saved one. This decides how soon it is written to disk.
  package enum Change: Sendable {
    case time, index
    /// The first result of an entry is filtered or denied.
    case missingPermission
    /// The result is filtered or denied, and the one before was not.
    case lostPermission
  }

  package var result: UntypedResult
  /// When a server last confirmed the result, in seconds since 1970.
  package var confirmedAt: Int

  package init(_ result: UntypedResult, confirmedAt: Int) {
    self.result = result
    self.confirmedAt = confirmedAt
  }

  var answer: UntypedAnswer? { if case .success(let answer) = result { answer } else { nil } }
  /// Whether the result is neither denied nor filtered by ACLs.
  var isComplete: Bool { answer?.isFiltered == false }

  /// Whether this result is newer than `other`. The index decides only between results at most 2 seconds apart, since a
  /// restore may lower it.
  func supersedes(_ other: CachedResult?) -> Bool {
    guard let other else { return true }
    guard let own = answer?.index, let theirs = other.answer?.index, own != theirs,
      abs(confirmedAt - other.confirmedAt) <= 2
    else {
      return confirmedAt >= other.confirmedAt
    }
    return own > theirs
  }
}

/// What a client agent's cache needs during an outage: a monitor of the servers, and an archive that outlives the
/// cache's entries.
package protocol LastGoodAnswers: AnyObject, Sendable {
  var contact: ServerContact { get }
  /// Whether a result has to wait for a survey of the servers: it may end an outage, or come from another cluster.
  var needsSurvey: Bool { get }
  /// Runs `body` on any thread, once `contact` is up to date.
  func afterSurvey(_ body: @escaping @Sendable () -> Void)
  /// Notes that a read has started or was answered. Reads that stay unanswered trigger a survey.
  func noteRead(isAnswered: Bool)
  func localKnowledge(for options: QueryOptions) -> LocalKnowledge
  /// When the agent's cluster last answered, in seconds since 1970; nil if it never has, or if another cluster answers.
  var lastContactTime: Int? { get }

  /// When the read falls back to the last good answer; nil if its result is not archived.
  func fallback(for category: AnswerCategory, _ options: QueryOptions) -> ReadFallback?
  var keyPrefixes: [String] { get }
  func mayServe(_ cached: CachedResult, to token: String) -> Bool
  /// Forgets the answers for a token that the servers do not know.
  func forget(token: String)

  func save(_ cached: CachedResult, of entry: CacheEntry, change: CachedResult.Change)
  func savedResult(of entry: CacheEntry) -> CachedResult?
  /// See `RaisedIndex`.
  func save(raisedIndex: UInt64, of entry: CacheEntry)
  func savedRaisedIndex(of entry: CacheEntry) -> UInt64?
  /// Stores data other than an answer that the servers issued to a token. Nil removes the data.
  func save(data bytes: [UInt8]?, named name: String, token: String)
  func savedData(named name: String, token: String) -> [UInt8]?
}

package enum LastGood {
  /// How long the agent waits for servers that seem unreachable. DNS resolvers wait 2 s or more.
  package static let patience = TimeAmount.seconds(1)
}

/// Finds out whether any server of the datacenter can answer a stale read.
package protocol ServerSurvey: Sendable {
  /// The number of connections that have been opened to servers. It never decreases.
  var connectionCount: Int { get }
  /// - Parameter completion: runs on `loop`, with nil if no server can answer.
  func survey(on loop: any EventLoop, _ completion: @escaping @Sendable (ClusterIdentity?) -> Void)
}

package struct ClusterIdentity: Sendable, Equatable {
  /// The ID of a cluster whose first leader has not chosen an ID yet.
  package static let undecided = "new"
  /// The ID that a server reports while it serves no reads. A survey skips that server.
  package static let unread = "unread"

  /// The cluster's ID; "" if the server does not report one.
  package var id: String
  /// Whether the cluster may replace the one that the agent knew: it was restored from a snapshot, or an operator has
  /// accepted it.
  package var isAccepted: Bool

  package init(id: String, isAccepted: Bool) {
    self.id = id
    self.isAccepted = isAccepted
  }
}

/// What an agent knows without its servers.
package struct LocalKnowledge: Sendable {
  package typealias Registration = (service: Row<NodeService>, isPermitted: Bool)

  /// Changes whenever the registrations or the members do.
  package var version = 0
  package var node = Row(Node())
  /// The agent's services by case-folded ID. `isPermitted` means that the registration's token is known to allow the
  /// registration.
  package var services: [ServiceName: Registration] = [:]
  /// The agent's checks by case-folded service ID. Node checks are under "" in the default scope.
  package var checks: [ServiceName: [Row<HealthCheck>]] = [:]
  /// Whether gossip considers each node alive, by case-folded node name. Empty while a server is reachable.
  package var members: [String: Bool] = [:]
  /// The namespace of the read.
  package var scope = Scope.default
  /// The permissions of the read; nil if they are not known.
  package var reader: @Sendable () -> Reader? = { nil }

  package init() {}
}
