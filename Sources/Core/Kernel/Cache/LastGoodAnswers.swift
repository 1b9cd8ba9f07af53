import Model
import NIOCore

/// What a client agent knows about its servers.
package enum ServerContact: UInt8, Sendable {
  case steady
  /// A server answers, but may not have the agent's latest registrations: it has just returned, or has no leader.
  case recovering
  /// No server answers. Reads in the default mode still wait, since a restart takes only a moment.
  case interrupted
  case outage

  package var isLost: Bool { self == .interrupted || self == .outage }
}

/// When a read takes the last good answer.
package enum ReadFallback: Sendable { case never, inOutage, whenInterrupted }

/// What the servers last said to a question: an answer or a denial. Proxies need a denial as much as any other answer.
package struct KeptResult: Sendable {
  /// How a result differs from the one that was saved before, which decides how soon it is written.
  package enum Change: Sendable {
    case time, index
    /// The first result of an entry is filtered or denied.
    case missingPermission
    /// The result is filtered or denied, and the one before was not.
    case lostPermission
  }

  package var result: UntypedResult
  /// When a server last had it, in seconds since 1970.
  package var confirmedAt: Int

  package init(_ result: UntypedResult, confirmedAt: Int) {
    self.result = result
    self.confirmedAt = confirmedAt
  }

  var answer: UntypedAnswer? { if case .success(let answer) = result { answer } else { nil } }
  var isWhole: Bool { answer?.isFiltered == false }

  /// The index decides between results of about the same time. It cannot decide alone, since a restore may lower it.
  func supersedes(_ other: KeptResult?) -> Bool {
    guard let other else { return true }
    guard let own = answer?.index, let theirs = other.answer?.index, own != theirs,
      abs(confirmedAt - other.confirmedAt) <= 2
    else {
      return confirmedAt >= other.confirmedAt
    }
    return own > theirs
  }
}

/// What the cache of a client agent needs for an outage: a watch over the servers, and an archive that outlasts its entries.
package protocol LastGoodAnswers: AnyObject, Sendable {
  var contact: ServerContact { get }
  /// Whether a result has to wait for a survey of the servers: it may end an outage, or come from another cluster.
  var needsSurvey: Bool { get }
  /// Runs `body` on any thread, once `contact` is up to date.
  func afterSurvey(_ body: @escaping @Sendable () -> Void)
  /// Reads that begin and stay unanswered lead to a survey.
  func noteRead(isAnswered: Bool)
  func firstHand(for options: QueryOptions) -> FirstHand
  /// When the agent's cluster last answered, in seconds since 1970; nil if it never has, or if another cluster answers.
  var lastContactTime: Int? { get }

  /// Nil if the answer to this read is not kept.
  func fallback(for category: AnswerCategory, _ options: QueryOptions) -> ReadFallback?
  var keyPrefixes: [String] { get }
  func mayServe(_ kept: KeptResult, to token: String) -> Bool
  /// The servers do not know the token.
  func forget(token: String)

  func save(_ kept: KeptResult, of entry: CacheEntry, change: KeptResult.Change)
  func savedResult(of entry: CacheEntry) -> KeptResult?
  /// See `RaisedIndex`.
  func save(raisedIndex: UInt64, of entry: CacheEntry)
  func savedRaisedIndex(of entry: CacheEntry) -> UInt64?
  /// Keeps something that the servers gave to a token, other than the answer to a question; nil forgets it.
  func keep(_ bytes: [UInt8]?, named name: String, token: String)
  func kept(named name: String, token: String) -> [UInt8]?
}

package enum LastGood {
  /// How long the agent waits for servers that seem to be away. Resolvers of DNS wait 2 s or more.
  package static let patience = TimeAmount.seconds(1)
}

/// Finds out whether any server of the datacenter can answer a stale read.
package protocol ServerSurvey: Sendable {
  /// Grows with each new connection to a server.
  var connectionCount: Int { get }
  /// - Parameter completion: runs on `loop`, with nil if no server can answer.
  func survey(on loop: any EventLoop, _ completion: @escaping @Sendable (ClusterIdentity?) -> Void)
}

package struct ClusterIdentity: Sendable, Equatable {
  /// The id of a cluster whose first leader has yet to choose one.
  package static let undecided = "new"
  /// What a server says while it answers no reads. A survey passes it over.
  package static let unread = "unread"

  /// "" if the server does not tell.
  package var id: String
  /// Whether the cluster takes the place of any other: it was restored from a snapshot, or an operator has accepted it.
  package var isAccepted: Bool

  package init(id: String, isAccepted: Bool) {
    self.id = id
    self.isAccepted = isAccepted
  }
}

/// What an agent knows without its servers.
package struct FirstHand: Sendable {
  package typealias Registration = (service: Row<NodeService>, isPermitted: Bool)

  /// Changes whenever the registrations or the members do.
  package var version = 0
  package var node = Row(Node())
  /// By their folded ids. `isPermitted` means that the token of the registration is known to allow it.
  package var services: [ServiceName: Registration] = [:]
  /// By the folded ids of their services, or "" in the default scope for the checks of the node.
  package var checks: [ServiceName: [Row<HealthCheck>]] = [:]
  /// By the folded name of a node: whether gossip has it as alive. It is empty while a server answers.
  package var members: [String: Bool] = [:]
  /// The namespace of the read.
  package var scope = Scope.default
  /// The permissions of the read; nil if they are not known.
  package var reader: @Sendable () -> Reader? = { nil }

  package init() {}
}
