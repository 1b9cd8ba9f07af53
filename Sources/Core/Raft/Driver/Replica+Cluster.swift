// How a server learns the identity of its cluster, and refuses the servers of other clusters.

import Logging

extension Replica {
  /// Answers a request that names another cluster, unless this server accepts it.
  ///
  /// - Returns: whether the core should handle the request.
  func admits(_ request: RaftRequest, from: RaftHeader, token: UInt64) -> Bool {
    guard from.cluster != header.cluster, storage.cluster != nil else { return true }
    switch inspect({ $0.verdict(on: request, from: from, own: cluster, now: now) }) {
    case .accept: return true
    case .join(let identity) where cluster == nil:
      // If the disk is full, the next request tries again.
      _ = join(identity)
      return true
    case .join(let identity):
      // A candidate has this server in its configuration, and needs its vote.
      guard !request.isFromLeader || step(.abstain) == nil, (try? storage.commit?.remove()) != nil, join(identity)
      else {
        break
      }
      storedCommit = StoredCommit(content: CommitFile.Content(), exists: false, nextWriteAt: now)
      step(.joinedCluster)
      return true
    case .refuse: break
    }
    emit(.reply(token: token, .error("server \(options.id) belongs to another cluster")))
    return false
  }

  /// Takes the identity from the first committed entry that proposes one.
  func learnCluster(from entries: ArraySlice<LogEntry>) {
    for entry in entries where entry.kind == .noop && cluster == nil {
      if let identity = HistoryIdentity(String(decoding: entry.data, as: UTF8.self)) { _ = join(identity) }
    }
  }

  /// - Returns: false if the identity could not be stored.
  private func join(_ identity: HistoryIdentity) -> Bool {
    guard (try? storage.cluster?.store(identity)) != nil else { return false }
    options.logger.info("this server is part of a cluster", metadata: ["cluster_id": "\(identity.id)"])
    cluster = identity
    return true
  }
}

extension Proposal {
  /// Gives the servers that have no identity this one. The entry is a noop, whose data other implementations ignore.
  init(_ identity: HistoryIdentity, completion: @escaping ProposalCompletion) {
    self.init(kind: .noop, data: Array(identity.text.utf8), extensions: [], completion: completion)
  }
}

extension HistoryIdentity {
  /// The identity of a cluster that begins now.
  @Sendable package static func random() -> HistoryIdentity {
    HistoryIdentity(createdAt: SystemClock.wallTime(), random: UInt64.random(in: 0...(.max)))
  }
}
