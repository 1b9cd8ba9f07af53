import Logging
import Model
import NIOCore
import ProconsulACL
import ProconsulBaseSubjects
package import ProconsulKernel
import Synchronization

/// Decides which answers are archived, and for which tokens.
extension AnswerKeeper: LastGoodAnswers {
  /// The maximum number of tokens that are confirmed with the servers per minute.
  private static let confirmationsMax = 1024
  private static let raisedIndexSuffix = Array("raised index".utf8)
  /// The margin for index raises that an earlier process may have reported to clients, but not written before it crashed.
  private static let unwrittenRaisesMax: UInt64 = 32

  private var archive: AnswerArchive { writer.archive }
  package var keyPrefixes: [String] { currentSettings.withLock { $0.keyPrefixes } }

  package func fallback(for category: AnswerCategory, _ options: QueryOptions) -> ReadFallback? {
    currentSettings.withLock { $0.fallback(for: category, options) }
  }

  package func mayServe(_ cached: CachedResult, to token: String) -> Bool {
    archive.mayServe(confirmedAt: cached.confirmedAt, to: token, now: time())
  }

  package func save(_ cached: CachedResult, of entry: CacheEntry, change: CachedResult.Change) {
    let settings = settings
    guard settings.isEnabled else { return }
    // Empty results rank lowest: anybody can query names that do not exist, and these must not evict real answers.
    var rank: SealedAnswer.Rank = entry.isListed ? .listed : cached.isEmpty ? .empty : .ordinary
    switch entry.query.category(for: entry.options.token) {
    case .keys(let key) where !settings.lists(key: key): rank = .inMemory
    case .ownToken where cached.isEmpty:
      if entry.options.datacenter.isEmpty { forget(token: entry.options.token) }
      return
    default: break
    }
    admit(entry.options.token)
    writer.add(cached.result, of: entry, label: SealedAnswer(confirmedAt: cached.confirmedAt, rank: rank.rawValue))
    if change != .time, rank != .inMemory { writer.setNeedsWriting(isUrgent: change == .lostPermission) }
    if change == .missingPermission || change == .lostPermission { refreshPermissions(of: entry.options.token) }
  }

  package func savedResult(of entry: CacheEntry) -> CachedResult? {
    guard let (content, confirmedAt) = archive.find(entry.storedName, token: entry.options.token) else { return nil }
    return entry.result(of: content).map { CachedResult($0, confirmedAt: confirmedAt) }
  }

  package func save(raisedIndex: UInt64, of entry: CacheEntry) {
    put(
      StoredAnswer(reply: Bytes(writer.restarts.packed), index: raisedIndex),
      named: entry.storedName + Self.raisedIndexSuffix,
      token: entry.options.token)
  }

  package func savedRaisedIndex(of entry: CacheEntry) -> UInt64? {
    guard entry.query.category(for: entry.options.token) == .discovery else { return nil }
    let saved = archive.find(entry.storedName + Self.raisedIndexSuffix, token: entry.options.token)?.content
    guard let saved, let restarts = try? UInt64(packed: saved.reply.bytes) else { return nil }
    return saved.index &+ Self.unwrittenRaisesMax &* (writer.restarts &- restarts)
  }

  package func save(data bytes: [UInt8]?, named name: String, token: String) {
    put(bytes.map { StoredAnswer(reply: Bytes($0)) }, named: Array(name.utf8), token: token)
  }

  package func savedData(named name: String, token: String) -> [UInt8]? {
    guard let (content, confirmedAt) = archive.find(Array(name.utf8), token: token) else { return nil }
    return archive.mayServe(confirmedAt: confirmedAt, to: token, now: time()) ? content.reply.bytes : nil
  }

  /// Seals a small record immediately. During an outage, the record gets the same age as the other answers.
  private func put(_ content: StoredAnswer?, named name: [UInt8], token: String) {
    guard settings.isEnabled else { return }
    admit(token)
    let confirmedAt = contact.isLost ? archive.withTable { $0.latestConfirmation } ?? time() : time()
    archive.put(content, to: name, token: token, label: SealedAnswer(confirmedAt: confirmedAt))
    writer.setNeedsWriting()
  }

  // MARK: Tokens

  func admit(_ token: String) { if archive.admit(token) { confirm(token) } }

  package func forget(token: String) {
    guard archive.forget(token) else { return }
    for entry in entries where entry.options.token == token { entry.forgetLast() }
    writer.setNeedsWriting(isUrgent: true)
  }

  /// Refreshes a token's permissions, so that local corrections do not reveal data that the servers have just hidden
  /// from the token.
  private func refreshPermissions(of token: String) {
    guard let environment else { return }
    environment.refreshPermissions(of: token) { [self] in
      let (query, options) = TokenRead.describing(token, in: environment.cache.datacenter)
      environment.cache.entry(for: query, options, on: loop).save()
      writer.setNeedsWriting(isUrgent: true)
    }
  }

  func confirmTokens() {
    for token in archive.unconfirmedTokens.shuffled().prefix(Self.confirmationsMax) { confirm(token) }
  }

  /// Asks the servers whether a token exists, and when it expires. Also archives the token's permissions.
  private func confirm(_ token: String) {
    guard let cache = environment?.cache, !contact.isLost else { return }
    let (query, options) = TokenRead.describing(token, in: cache.datacenter)
    cache.query(query, options, on: loop) { [self] result in
      guard case .success(let answer) = result, answer.lastGoodAge == nil, !contact.isLost else { return }
      guard let found = answer.value else {
        if !needsSurvey { forget(token: token) }
        return
      }
      if archive.confirm(token, expiration: found.token.expirationTime) { writer.setNeedsWriting() }
    }
  }

  // MARK: Listed services and keys

  func followListing(_ settings: LastGoodSettings, _ environment: any KeeperEnvironment) {
    let tokens = environment.listingTokens
    let old = state.withLock { $0.listing }
    guard tokens != old.tokens else {
      guard !old.isComplete, !contact.isLost, old.entries.allSatisfy({ $0.last != nil }) else { return }
      state.withLock { $0.listing.isComplete = true }
      return logger.info(
        "the listed services are kept",
        metadata: ["services": "\(settings.services.count)", "key_prefixes": "\(settings.keyPrefixes.count)"])
    }
    let queries: [(any CacheQuery, Scope)] =
      settings.services.map { (HealthServiceNodes(service: $0.name), $0.scope) }
      + settings.keyPrefixes.map { (KVList(prefix: $0), settings.partition) }
    for entry in old.entries { entry.setListed(false) }
    let listed = (settings.isEnabled ? tokens : []).flatMap { token in
      queries.map { query, scope in
        var options = QueryOptions(in: scope)
        options.token = token
        let entry = environment.cache.entry(for: query, options, on: loop)
        entry.setListed(true)
        return entry
      }
    }
    state.withLock { state in
      state.listing = (tokens, listed, listed.isEmpty)
      state.preparation = State().preparation
    }
  }
}

extension CachedResult {
  fileprivate var isEmpty: Bool {
    guard case .success(let answer) = result else { return true }
    if case Optional<Any>.none = answer.value as Any { return true }
    return (answer.value as? any Collection)?.isEmpty == true
  }
}
