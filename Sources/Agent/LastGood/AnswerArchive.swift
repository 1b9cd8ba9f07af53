import Basics
import Model
import ProconsulKernel
import Synchronization

/// Holds each token's answers in sealed (encrypted) form. They outlive both the cache entries and the process.
final class AnswerArchive: Sendable {
  private struct State {
    var table: AnswerTable
    /// The seals of the tokens that this process has used, keyed by token secret.
    var seals: [String: AnswerSeal] = [:]
  }

  private let salt: Bytes
  private let hasACLs: Bool
  private let state: Mutex<State>

  init(_ settings: LastGoodSettings, _ file: AnswerFile?) {
    salt = file?.salt ?? Bytes((0..<32).map { _ in .random(in: .min ... .max) })
    hasACLs = settings.downPolicy != nil
    state = Mutex(State(table: AnswerTable(settings, file ?? AnswerFile())))
  }

  func withTable<Value: Sendable>(_ body: (inout AnswerTable) -> Value) -> Value { state.withLock { body(&$0.table) } }

  /// The owner under which a token's answers are stored. Without ACLs, all callers share one owner.
  private func owner(_ token: String) -> String { hasACLs && token != ACLToken.anonymousSecret.revealed ? token : "" }

  private func seal(of token: String) -> AnswerSeal {
    state.withLock { $0.seals[owner(token)] } ?? AnswerSeal(token: owner(token), salt: salt)
  }

  // MARK: Answers

  /// Stores an answer. Does nothing if the token was never admitted, or has since been forgotten.
  ///
  /// - Parameters:
  ///   - content: the answer; nil removes it.
  ///   - label: supplies the answer's confirmation time and rank.
  /// - Returns: the answer's size in bytes.
  @discardableResult
  func put(_ content: StoredAnswer?, to storedName: [UInt8], token: String, label: SealedAnswer) -> Int {
    let seal = seal(of: token)
    var sealed = label
    sealed.name = seal.name(of: storedName)
    sealed.tokenName = seal.tokenName
    sealed.content = content.flatMap { seal.seal($0.messagePack, named: sealed.name) } ?? Bytes()
    state.withLock { state in
      // Several cache entries can share a name and save their answers in any order, so keep the newest answer. A time
      // in the future means that the clock was set back, and does not count.
      if let other = state.table.answers[sealed.name]?.confirmedAt, other > sealed.confirmedAt,
        other <= WallClock.seconds
      {
        return
      }
      guard state.seals[owner(token)] != nil else { return }
      if content == nil { state.table.remove(sealed.name) } else { state.table.put(sealed) }
    }
    return sealed.size
  }

  func find(_ storedName: [UInt8], token: String) -> (content: StoredAnswer, confirmedAt: Int)? {
    let seal = seal(of: token)
    let name = seal.name(of: storedName)
    guard let sealed = withTable({ $0.answers[name] }), let bytes = seal.open(sealed.content, named: name) else {
      return nil
    }
    return (try? StoredAnswer(messagePack: bytes)).map { ($0, sealed.confirmedAt) }
  }

  func mayServe(confirmedAt: Int, to token: String, now: Int) -> Bool {
    let seal = seal(of: token)
    return state.withLock { state in
      guard owner(token).isEmpty || state.table.mayRead(seal.tokenName, now: now) else { return false }
      // The file does not contain the token's secret. Now that the secret is known, the token can be confirmed.
      state.seals[owner(token)] = seal
      return !state.table.isTooOld(confirmedAt: confirmedAt, now: now)
    }
  }

  /// - Parameter pending: the tokens whose answers have yet to be sealed.
  func sweep(now: Int, sparing pending: Set<String> = []) {
    let spared = Set(pending.map { seal(of: $0).tokenName })
    state.withLock { state in
      let used = state.table.expire(now: now, sparing: spared)
      state.seals = state.seals.filter { used.contains($0.value.tokenName) }
    }
  }

  // MARK: Tokens

  /// - Returns: whether the token is new to the archive, and so has to be confirmed.
  func admit(_ token: String) -> Bool {
    let seal = seal(of: token)
    return state.withLock {
      $0.seals.count < AnswerTable.countMax && $0.seals.updateValue(seal, forKey: owner(token)) == nil
    } && hasACLs
  }

  /// - Returns: whether this is the token's first confirmation.
  @discardableResult
  func confirm(_ token: String, expiration: Timestamp?) -> Bool {
    let name = seal(of: token).tokenName
    return withTable { $0.confirm(name, expiration: expiration) }
  }

  /// Erases all answers of a token that the servers do not know.
  ///
  /// - Returns: whether the archive knew the token. Anybody can send unknown tokens, so that case must be cheap.
  @discardableResult
  func forget(_ token: String) -> Bool {
    if owner(token).isEmpty { return false }
    let name = seal(of: token).tokenName
    return state.withLock { state in
      guard state.seals.removeValue(forKey: token) != nil || state.table.tokens[name] != nil else { return false }
      state.table.forget(token: name)
      return true
    }
  }

  /// The secrets of the tokens that are due for confirmation by the servers.
  var unconfirmedTokens: [String] {
    state.withLock { state in
      state.seals.filter { hasACLs && state.table.needsConfirmation($0.value.tokenName) }.map(\.key)
    }
  }

  // MARK: The file

  var usage: (count: Int, size: Int) { withTable { ($0.answers.count, $0.size) } }

  var file: AnswerFile {
    let table = withTable { $0 }
    var file = AnswerFile()
    file.salt = salt
    file.tokens = Array(table.tokens.values)
    file.answers = table.answers.values.filter { $0.rank != SealedAnswer.Rank.inMemory.rawValue }
    return file
  }
}

/// The content of a `SealedAnswer`.
struct StoredAnswer: Record {
  /// The reply, encoded as a server would send it.
  var reply = Bytes()
  var index: UInt64 = 0
  var isFiltered = false
  /// The reason for the denial, if the token was not allowed to run the query.
  var denial: String?

  static let schema = Schema<StoredAnswer>("StoredAnswer") {
    $0.field("Reply", \.reply)
    $0.field("Index", \.index)
    $0.field("Filtered", \.isFiltered)
    $0.field("Denial", \.denial)
  }
}

extension CacheEntry {
  /// The name under which the answer is stored. It includes the answer's origin, which is "" for the default namespace
  /// of the agent's own datacenter.
  var storedName: [UInt8] {
    let (method, arguments) = query.storedName
    return [method, options.datacenter + (options.scope.isDefault ? "" : "/\(options.scope)")].packed + arguments
  }

  func stored(_ result: UntypedResult) -> StoredAnswer? {
    switch result {
    case .success(let answer):
      query.stored(answer).map { StoredAnswer(reply: Bytes($0), index: answer.index, isFiltered: answer.isFiltered) }
    case .failure(.permissionDenied(let text)): StoredAnswer(denial: text)
    case .failure: StoredAnswer(denial: "")
    }
  }

  func result(of stored: StoredAnswer) -> UntypedResult? {
    if let denial = stored.denial { return .failure(.permissionDenied(denial)) }
    guard var answer = query.answer(stored: stored.reply.bytes, index: stored.index) else { return nil }
    answer.isFiltered = stored.isFiltered
    return .success(answer)
  }
}
