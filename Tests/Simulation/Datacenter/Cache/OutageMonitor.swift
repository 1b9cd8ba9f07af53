import Basics
import NIOCore
import NIOEmbedded

@testable import ProconsulKernel
@testable import ProconsulLastGood

/// Tells the cache about outages, as `AnswerKeeper` does, with the production `Reachability` and settings. The keeper
/// itself has a thread of its own. There is no archive and no local knowledge, so a last good answer is the last result
/// of an entry.
final class OutageMonitor: LastGoodAnswers, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  private unowned let agent: CachingAgent
  private var reachability = Reachability()
  private var waiting: [@Sendable () -> Void] = []
  /// `AgentConnections.connectionCount` at the last survey; nil if that failed.
  private var surveyedConnections: Int?
  private var random = SeededRandom(seed: 0)
  private(set) var contact = ServerContact.steady

  init(_ agent: CachingAgent) { self.agent = agent }

  var needsSurvey: Bool { surveyedConnections != agent.connections.connectionCount }

  func afterSurvey(_ body: @escaping @Sendable () -> Void) {
    waiting.append(body)
    agent.loop.execute { self.surveyIfDue() }
  }

  func tick() {
    if agent.connections.leaderSilence != nil { reachability.isSuspected = true }
    reachability.followRecovery(isLeaderless: false, isSettled: true, now: agent.now)
    surveyIfDue()
    publishContact()
  }

  private func surveyIfDue() {
    guard reachability.beginSurvey(isUrgent: !waiting.isEmpty, now: agent.now) else { return }
    agent.later(agent.connections.delay) { [self, earlier = waiting.count] in
      let found = agent.connections.server == nil ? nil : ClusterIdentity(id: "dc1", isAccepted: false)
      reachability.surveyEnded(found, hasAnswers: true, nodes: 1, now: agent.now, using: &random)
      let due = waiting.prefix(found == nil ? earlier : waiting.count)
      waiting.removeFirst(due.count)
      publishContact()
      surveyedConnections = found == nil ? nil : agent.connections.connectionCount
      for body in due { body() }
      if !waiting.isEmpty { surveyIfDue() }
    }
  }

  private func publishContact() {
    let old = contact
    contact = reachability.contact(now: agent.now)
    guard contact != old else { return }
    for entry in agent.cache.entries {
      if contact.isLost, !old.isLost { entry.stopUpdater() }
      if old.isLost, !contact.isLost { entry.resumeUpdater() }
      entry.wakeReads()
    }
  }

  func fallback(for category: AnswerCategory, _ options: QueryOptions) -> ReadFallback? {
    LastGoodSettings().fallback(for: category, options)
  }

  func forget(token: String) {
    for entry in agent.cache.entries where entry.options.token == token { entry.forgetLast() }
  }

  let lastContactTime: Int? = nil
  let keyPrefixes: [String] = []
  func noteRead(isAnswered: Bool) {}
  func localKnowledge(for options: QueryOptions) -> LocalKnowledge { LocalKnowledge() }
  func mayServe(_ cached: CachedResult, to token: String) -> Bool { true }
  func save(_ cached: CachedResult, of entry: CacheEntry, change: CachedResult.Change) {}
  func savedResult(of entry: CacheEntry) -> CachedResult? { nil }
  func save(raisedIndex: UInt64, of entry: CacheEntry) {}
  func savedRaisedIndex(of entry: CacheEntry) -> UInt64? { nil }
  func save(data bytes: [UInt8]?, named name: String, token: String) {}
  func savedData(named name: String, token: String) -> [UInt8]? { nil }
}
