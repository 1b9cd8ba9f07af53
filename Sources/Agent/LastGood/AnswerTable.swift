import ProconsulSystem
import Model

/// The sealed answers and their tokens, kept within the size and age limits. It reads no clock: callers pass times in,
/// as seconds since 1970.
struct AnswerTable: Sendable {
  static let countMax = 16_384
  /// The number of minutes after which a token is confirmed again. After twice as long without confirmation, the token
  /// can read nothing, because it may have been deleted.
  static let confirmationMinutes = 5

  private var ageMax = 0
  private var sizeMax = 0
  private(set) var answers: [Bytes: SealedAnswer] = [:]
  private(set) var tokens: [Bytes: ArchivedToken] = [:]
  /// In bytes.
  private(set) var size = 0
  private(set) var latestConfirmation: Int?

  init(_ settings: LastGoodSettings, _ file: AnswerFile = AnswerFile()) {
    apply(settings)
    for token in file.tokens { tokens[token.name] = token }
    for answer in file.answers where answer.confirmedAt >= 0 && answer.rank != SealedAnswer.Rank.inMemory.rawValue {
      put(answer)
    }
  }

  mutating func apply(_ settings: LastGoodSettings) {
    ageMax = Int(settings.ageMax.nanoseconds / 1_000_000_000)
    sizeMax = settings.isEnabled ? settings.sizeMax : 0
    if size > sizeMax { makeRoom() }
  }

  // MARK: Answers

  /// Stores an answer. An answer that would evict half of the others is rejected, and its previous version is removed
  /// too.
  mutating func put(_ answer: SealedAnswer) {
    remove(answer.name)
    guard answer.size <= sizeMax / 2 else { return }
    answers[answer.name] = answer
    size += answer.size
    if size > sizeMax || answers.count > Self.countMax { makeRoom() }
    checkInvariant(size <= sizeMax && answers.count <= Self.countMax, "the table stays within its limits")
    latestConfirmation = max(latestConfirmation ?? .min, answer.confirmedAt)
  }

  mutating func remove(_ name: Bytes) { size -= answers.removeValue(forKey: name)?.size ?? 0 }

  /// Evicts answers until a tenth of the limit is free, so that the answers rarely have to be sorted.
  private mutating func makeRoom() {
    for answer in answers.values.sorted(by: { ($0.priority, $0.confirmedAt) < ($1.priority, $1.confirmedAt) }) {
      if size <= sizeMax / 10 * 9, answers.count <= Self.countMax / 10 * 9 { return }
      remove(answer.name)
    }
    checkInvariant(answers.isEmpty && size == 0, "an empty table has no size")
  }

  func isTooOld(confirmedAt: Int, now: Int) -> Bool { confirmedAt < now - ageMax }

  /// Drops the answers that are too old, and the tokens that have no answers.
  ///
  /// - Returns: the names of the remaining tokens.
  mutating func expire(now: Int, sparing spared: Set<Bytes>) -> Set<Bytes> {
    for answer in answers.values where isTooOld(confirmedAt: answer.confirmedAt, now: now) { remove(answer.name) }
    checkInvariant(size == answers.values.map(\.size).reduce(0, +), "the size is the sum of the answers' sizes")
    let used = spared.union(answers.values.lazy.map(\.tokenName))
    tokens = tokens.filter { used.contains($0.key) }
    return used
  }

  // MARK: Tokens

  mutating func confirm(_ name: Bytes, expiration: Timestamp?) -> Bool {
    var token = ArchivedToken()
    token.name = name
    token.expiration = expiration
    return tokens.updateValue(token, forKey: name) == nil
  }

  /// Removes a token that the servers do not know, together with its answers.
  mutating func forget(token name: Bytes) {
    tokens[name] = nil
    for answer in answers.values where answer.tokenName == name { remove(answer.name) }
  }

  /// Ages the tokens by one minute. Call it for each minute in which the servers responded.
  mutating func ageTokens() {
    for (name, token) in tokens where token.unconfirmedMinutes <= 2 * Self.confirmationMinutes {
      tokens[name]?.unconfirmedMinutes += 1
    }
  }

  func needsConfirmation(_ name: Bytes) -> Bool { tokens[name]?.unconfirmedMinutes ?? .max >= Self.confirmationMinutes }

  func mayRead(_ name: Bytes, now: Int) -> Bool {
    guard let token = tokens[name], token.unconfirmedMinutes <= 2 * Self.confirmationMinutes else { return false }
    return token.expiration.map { $0.unixSeconds > now } ?? true
  }
}
