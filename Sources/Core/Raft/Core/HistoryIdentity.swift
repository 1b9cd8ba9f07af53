import Basics

/// Names the history of a log. Raft assumes that entries with the same index and term are equal, which is false for two
/// clusters that were bootstrapped or recovered separately. Servers with different identities therefore refuse each other.
package struct HistoryIdentity: Sendable, Equatable {
  /// The cluster that a manual recovery continued, and the last entry that the recovered server had of it.
  package struct Predecessor: Sendable, Equatable {
    package var id: String
    var lastIndex: LogIndex
    var term: Term
  }

  private static let timeDigits = 8
  private static let idDigits = 15

  /// Hexadecimal digits: the time of the bootstrap in Unix seconds, then a random part. Older clusters sort first.
  package let id: String
  package let predecessor: Predecessor?

  package init(createdAt time: WallTime, random: UInt64) {
    self.init(time: Self.digits(UInt32(clamping: time.seconds)), UInt32(truncatingIfNeeded: random), predecessor: nil)
  }

  private init(time: some StringProtocol, _ number: UInt32, predecessor: Predecessor?) {
    id = String(time) + Self.digits(number).suffix(Self.idDigits - Self.timeDigits)
    self.predecessor = predecessor
  }

  private static func digits(_ number: UInt32) -> String {
    Hexadecimal.text(withUnsafeBytes(of: number.bigEndian, Array.init))
  }

  /// When the cluster with this ID was bootstrapped, in Unix seconds; nil if the text is no ID.
  package static func creationTime(of id: some StringProtocol) -> Int64? {
    guard id.utf8.count == idDigits, id.allSatisfy({ $0.isASCII && $0.isHexDigit }) else { return nil }
    return Int64(id.prefix(timeDigits), radix: 16)
  }

  // MARK: Text

  /// The form on the wire and on disk: `ID`, or `ID PREDECESSOR INDEX TERM`.
  package var text: String { predecessor.map { "\(id) \($0.id) \($0.lastIndex) \($0.term)" } ?? id }

  package init?(_ text: String) {
    let words = text.split(separator: " ")
    guard let first = words.first, Self.creationTime(of: first) != nil else { return nil }
    id = String(first)
    if words.count == 1 {
      predecessor = nil
      return
    }
    guard words.count == 4, Self.creationTime(of: words[1]) != nil, let index = LogIndex(words[2]),
      let term = Term(words[3])
    else { return nil }
    predecessor = Predecessor(id: String(words[1]), lastIndex: index, term: term)
  }

  // MARK: Manual recovery

  /// The identity after a manual recovery. Each of several servers computes it alone, so it depends only on the previous
  /// identity and on the servers' IDs.
  ///
  /// - Parameter isRepeated: whether the server is known to have had no leader since its last recovery.
  func recovered(
    with configuration: RaftConfiguration, lastIndex: LogIndex, term: Term, random: UInt64, isRepeated: Bool = false
  ) -> HistoryIdentity {
    // A recovery that is repeated before any new entry replaces the earlier one, which not all servers may have made.
    let former = predecessor.flatMap { isRepeated || $0.lastIndex == lastIndex ? $0.id : nil } ?? id
    let input = Array(([former] + configuration.servers.map(\.id).sorted()).joined(separator: " ").utf8)
    // Two copies of one disk that recover alone must differ.
    let number =
      configuration.servers.count == 1 ? UInt32(truncatingIfNeeded: random) : input.withUnsafeBytes { CRC32C.of($0) }
    return HistoryIdentity(
      time: former.prefix(Self.timeDigits), number, predecessor: .init(id: former, lastIndex: lastIndex, term: term))
  }
}

/// What a server does with a request that names another cluster than its own.
enum ClusterVerdict: Equatable {
  case accept
  /// The server becomes part of the sender's cluster, and handles the request.
  case join(HistoryIdentity)
  case refuse
}

extension RaftCore {
  /// - Parameter own: nil until this server has learned the identity of its cluster.
  func verdict(on request: RaftRequest, from: RaftHeader, own: HistoryIdentity?, now: MonotonicInstant)
    -> ClusterVerdict
  {
    // Consul, earlier releases and clusters that have no identity yet name none.
    if from.cluster.isEmpty { return .accept }
    guard let sender = HistoryIdentity(from.cluster) else { return .refuse }
    guard let own else {
      let isOwnCluster = membership.latest.servers.isEmpty || membership.latest.sender(of: from) != nil
      return isOwnCluster && request.isFromLeader ? .join(sender) : .accept
    }
    if sender.id == own.id { return .accept }
    // A server that a recovery has left behind may follow it if it could have voted for the recovered server. That server
    // then has all of its committed entries, also those that it does not know to be committed (the paper, section 5.4.1).
    guard let fork = sender.predecessor, fork.id == own.id,
      (log.lastTerm, log.lastIndex) <= (fork.term, fork.lastIndex),
      leaderKnownUntil.map({ now >= $0 }) ?? true
    else { return .refuse }
    // A server that looks for entries may itself have been left behind, and have the configuration from before.
    return request.isPartOfRepair ? .accept : .join(sender)
  }

  /// Keeps this server out of elections until a leader has replaced its configuration. With the configuration from before
  /// a recovery, the servers that it left behind could elect a second leader.
  mutating func abstain(now: MonotonicInstant) {
    becomeFollower(term: term, now: now)
    hardState.record(.everything)
  }
}

extension RaftRequest {
  var isFromLeader: Bool {
    switch self {
    case .appendEntries, .installSnapshot, .timeoutNow: true
    case .requestVote, .requestPreVote, .survey, .fetch: false
    }
  }

  var isPartOfRepair: Bool {
    switch self {
    case .survey, .fetch: true
    default: false
    }
  }
}
