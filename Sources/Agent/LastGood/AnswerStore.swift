import Model
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

/// Keeps the answers of each token. A read only leaves its answer here; `sealChanges` encodes and encrypts it later, on another
/// thread.
final class AnswerStore: Sendable {
  /// A kept outcome, with the time at which a server last had it in seconds since 1970.
  typealias Found<Reply: Sendable> = (outcome: Outcome<Reply>, confirmedAt: Int)

  private struct RecentKey: Hashable {
    let token: String
    /// Of the query, its type and its datacenter. It has 64 bits and a secret seed, so no two queries of a token share one.
    let hash: Int
  }

  private struct Recent {
    var answer: any RecentAnswer
    var isQueued = false
  }

  private struct State {
    var table: AnswerTable
    /// The answers since the last `sweep`, and those that were opened since.
    var recent: [RecentKey: Recent] = [:]
    var queue: [RecentKey] = []
    var opened: [Bytes: any Sendable] = [:]
    /// By secret, for the tokens that were used in this process.
    var seals: [String: AnswerSeal] = [:]
    var hasChanged = false
  }

  let salt: Bytes
  private let hasACLs: Bool
  private let state: Mutex<State>

  init(_ settings: LastGoodSettings, _ file: AnswerFile?) {
    salt = file?.salt ?? Bytes((0..<32).map { _ in .random(in: .min ... .max) })
    hasACLs = settings.downPolicy != nil
    state = Mutex(State(table: AnswerTable(settings, file ?? AnswerFile())))
  }

  /// Without ACLs, all callers see the same.
  private func owner(_ token: String) -> String { hasACLs && token != ACLToken.anonymousSecret.revealed ? token : "" }

  private func seal(of owner: String, _ state: inout State) -> AnswerSeal {
    if let seal = state.seals[owner] { return seal }
    let seal = AnswerSeal(token: owner, salt: salt)
    if state.seals.count < AnswerTable.countMax { state.seals[owner] = seal }
    return seal
  }

  private func key<Query: ReadQuery>(of query: Query, in datacenter: String, token: String) -> RecentKey {
    var hasher = Hasher()
    hasher.combine(query.keptHash)
    hasher.combine(ObjectIdentifier(Query.self))
    hasher.combine(datacenter)
    return RecentKey(token: owner(token), hash: hasher.finalize())
  }

  // MARK: Keeping

  /// - Parameter datacenter: "" for the agent's own.
  /// - Returns: whether the token is new here, and has to be confirmed.
  @discardableResult
  func keep<Query: ReadQuery>(
    _ outcome: Outcome<Query.Reply>, of query: Query, in datacenter: String, token: String, confirmedAt: Int,
    isAlwaysKept: Bool = false
  ) -> Bool {
    let answer = TypedAnswer(query, datacenter, outcome, confirmedAt: confirmedAt, isAlwaysKept: isAlwaysKept)
    return keep(answer, key(of: query, in: datacenter, token: token))
  }

  func keep(_ bytes: [UInt8]?, named name: String, token: String, confirmedAt: Int) -> Bool {
    keep(NamedAnswer(name, bytes, confirmedAt: confirmedAt), RecentKey(token: owner(token), hash: name.hashValue))
  }

  private func keep(_ answer: any RecentAnswer, _ key: RecentKey) -> Bool {
    state.withLock { state in
      if let position = state.recent.index(forKey: key) {
        let old = state.recent.values[position]
        let needsSealing = !old.isQueued && (old.answer.version != answer.version || answer.isAlwaysKept)
        state.recent.values[position] = Recent(answer: answer, isQueued: old.isQueued || needsSealing)
        if needsSealing { state.queue.append(key) }
        return false
      }
      guard state.recent.count < AnswerTable.countMax else { return false }
      state.recent[key] = Recent(answer: answer, isQueued: true)
      state.queue.append(key)
      let isNew = state.seals[key.token] == nil
      _ = seal(of: key.token, &state)
      return isNew && !key.token.isEmpty
    }
  }

  /// Seals the answers that are new or have another index.
  func sealChanges() { seal(state.withLock { exchange(&$0.queue, with: []) }, releasing: false) }

  /// Seals all recent answers and lets go of their decoded forms. An answer can differ although its index does not, and it was
  /// confirmed later.
  func sweep(now: Int) {
    seal(state.withLock { Array($0.recent.keys) }, releasing: true)
    state.withLock { state in
      state.opened = [:]
      state.table.expire(now: now)
      let used = Set(state.table.answers.values.lazy.map(\.tokenName))
      let recent = Set(state.recent.keys.lazy.map(\.token))
      state.seals = state.seals.filter { used.contains($0.value.tokenName) || recent.contains($0.key) }
    }
  }

  private func seal(_ keys: [RecentKey], releasing: Bool) {
    for key in keys {
      let taken: (answer: any RecentAnswer, seal: AnswerSeal)? = state.withLock { state in
        guard let answer = state.recent[key]?.answer else { return nil }
        state.recent[key]?.isQueued = false
        return (answer, seal(of: key.token, &state))
      }
      guard let (answer, seal) = taken else { continue }
      var sealed = SealedAnswer()
      sealed.name = seal.name(of: answer.question)
      sealed.tokenName = seal.tokenName
      sealed.confirmedAt = answer.confirmedAt
      sealed.rank = answer.rank.rawValue
      let content = answer.stored.flatMap { seal.seal($0.messagePack, named: sealed.name) }
      sealed.content = content ?? Bytes()
      state.withLock { state in
        // Its token may have been forgotten meanwhile.
        guard let current = state.recent[key] else { return }
        let old = state.table.answers[sealed.name]
        if old?.rank == SealedAnswer.Rank.alwaysKept.rawValue { sealed.rank = SealedAnswer.Rank.alwaysKept.rawValue }
        var isKept = true
        // Queries that differ in their order only share a name.
        if old?.confirmedAt ?? .min <= sealed.confirmedAt || !releasing {
          state.opened[sealed.name] = nil
          if content == nil { state.table.remove(sealed.name) }
          isKept = content != nil && state.table.put(sealed)
        }
        if !releasing { state.hasChanged = true }
        if current.answer === answer, releasing || !isKept { state.recent[key] = nil }
      }
    }
  }

  // MARK: Finding

  func find<Query: ReadQuery>(_ query: Query, in datacenter: String, token: String, now: Int) -> Found<Query.Reply>? {
    let exact = findExactly(query, in: datacenter, token: token, now: now)
    guard let health = query as? HealthServiceNodes, let unselected = health.unselected,
      let all = findExactly(unselected, in: datacenter, token: token, now: now),
      all.confirmedAt > exact?.confirmedAt ?? .min, case .answer(var answer) = all.outcome
    else { return exact }
    answer.value = health.select(from: answer.value)
    return (answer as? Answer<Query.Reply>).map { (.answer($0), all.confirmedAt) }
  }

  private func findExactly<Query: ReadQuery>(
    _ query: Query, in datacenter: String, token: String, now: Int
  ) -> Found<Query.Reply>? {
    let key = key(of: query, in: datacenter, token: token)
    guard let (recent, sealed, seal) = lookUp(key, query.question(in: datacenter), now: now) else { return nil }
    if let recent = recent as? TypedAnswer<Query> { return (recent.outcome, recent.confirmedAt) }
    guard let sealed else { return nil }
    if let opened = state.withLock({ $0.opened[sealed.name] }) as? Found<Query.Reply> { return opened }
    guard let outcome = open(sealed, seal).flatMap({ Query.outcome(of: $0) }) else { return nil }
    let found: Found<Query.Reply> = (outcome, sealed.confirmedAt)
    state.withLock { if $0.table.answers[sealed.name]?.content == sealed.content { $0.opened[sealed.name] = found } }
    return found
  }

  func find(named name: String, token: String, now: Int) -> [UInt8]? {
    let key = RecentKey(token: owner(token), hash: name.hashValue)
    guard let (recent, sealed, seal) = lookUp(key, Array(name.utf8), now: now) else { return nil }
    return (recent == nil ? sealed.flatMap { open($0, seal) } : recent?.stored)?.reply.bytes
  }

  /// Both forms of an answer, unless they are too old; nil if the token may read none.
  private func lookUp(
    _ key: RecentKey, _ question: [UInt8], now: Int
  ) -> (recent: (any RecentAnswer)?, sealed: SealedAnswer?, seal: AnswerSeal)? {
    state.withLock { state in
      let seal = state.seals[key.token] ?? AnswerSeal(token: key.token, salt: salt)
      guard key.token.isEmpty || state.table.mayRead(seal.tokenName, now: now) else { return nil }
      // From now on the token can be confirmed, although it came from the file.
      state.seals[key.token] = seal
      var sealed = state.table.answers[seal.name(of: question)]
      if let time = sealed?.confirmedAt, state.table.isTooOld(confirmedAt: time, now: now) { sealed = nil }
      var recent = state.recent[key]?.answer
      if let time = recent?.confirmedAt,
        state.table.isTooOld(confirmedAt: time, now: now) || time < sealed?.confirmedAt ?? .min
      {
        recent = nil
      }
      return (recent, sealed, seal)
    }
  }

  private func open(_ sealed: SealedAnswer, _ seal: AnswerSeal) -> StoredAnswer? {
    seal.open(sealed.content, named: sealed.name).flatMap { try? StoredAnswer(messagePack: $0) }
  }

  // MARK: Tokens

  func confirm(_ token: String, expiration: Timestamp?) {
    state.withLock { state in
      let name = seal(of: owner(token), &state).tokenName
      if state.table.tokens[name] == nil { state.hasChanged = true }
      state.table.confirm(name, expiration: expiration)
    }
  }

  /// Erases all that a token which the servers do not know has read.
  func forget(_ token: String) {
    let owner = owner(token)
    if owner.isEmpty { return }
    state.withLock { state in
      let known = state.seals.removeValue(forKey: owner)
      let name = (known ?? AnswerSeal(token: owner, salt: salt)).tokenName
      // Anybody can send unknown tokens, so those must cost little.
      guard known != nil || state.table.tokens[name] != nil else { return }
      state.recent = state.recent.filter { $0.key.token != owner }
      state.table.forget(token: name)
      state.hasChanged = true
    }
  }

  /// A minute has passed in which the servers answered.
  func ageTokens() { state.withLock { $0.table.ageTokens() } }

  /// The secrets of the tokens that the servers should be asked about.
  var unconfirmedTokens: [String] {
    state.withLock { state in
      state.seals.filter { !$0.key.isEmpty && state.table.needsConfirmation($0.value.tokenName) }.map(\.key)
    }
  }

  // MARK: The file

  var usage: (count: Int, size: Int) { state.withLock { ($0.table.answers.count, $0.table.size) } }

  /// Whether there is something to seal or to write.
  var hasNews: Bool { state.withLock { $0.hasChanged || !$0.queue.isEmpty } }

  /// Whether more than times has changed since the last call.
  func takeChange() -> Bool { state.withLock { exchange(&$0.hasChanged, with: false) } }

  var file: AnswerFile {
    let table = state.withLock { $0.table }
    var file = AnswerFile()
    file.salt = salt
    file.tokens = Array(table.tokens.values)
    file.answers = Array(table.answers.values)
    return file
  }
}
