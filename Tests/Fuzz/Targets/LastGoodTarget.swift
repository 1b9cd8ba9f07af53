import Crypto
import Model
import ProconsulKernel

@testable import ProconsulLastGood

/// The file with a client agent's last good answers: what a start takes from it stays within the limit, and can be written and
/// read again. Each input gets a correct checksum, so that changes come further than that.
struct LastGoodTarget: FuzzTarget {
  let name = "last-good-answers"
  private static let now = 1_800_000_000
  private static let readers = ["", "secret"]

  private static var settings: LastGoodSettings {
    var settings = LastGoodSettings()
    settings.sizeMax = 2048
    settings.downPolicy = .extendCache
    return settings
  }

  var corpus: [[UInt8]] {
    var empty = AnswerFile()
    empty.salt = Bytes([UInt8](repeating: 7, count: 32))
    let store = AnswerArchive(Self.settings, empty)
    for token in Self.readers {
      _ = store.admit(token)
      store.put(
        StoredAnswer(reply: Bytes([1, 2, 3])), to: Array("leaf".utf8), token: token,
        label: SealedAnswer(confirmedAt: Self.now))
      store.confirm(token, expiration: Timestamp(unixSeconds: 1_900_000_000))
    }
    return [store.file.messagePack]
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let store: AnswerArchive
    do {
      store = AnswerArchive(Self.settings, try AnswerFile(bytes: input + Array(SHA256.hash(data: input))))
    } catch {
      return .refused(by: error)
    }
    guard store.usage.size <= Self.settings.sizeMax else { throw BrokenPromise(what: "it keeps more than its limit") }
    let found = Self.readers.compactMap { store.find(Array("leaf".utf8), token: $0)?.content.reply.bytes }
    guard found.allSatisfy({ $0 == [1, 2, 3] }) else { throw BrokenPromise(what: "a changed answer was opened") }
    store.withTable { $0.ageTokens() }
    store.sweep(now: Self.now)
    guard (try? AnswerFile(bytes: store.file.bytes))?.answers.count == store.usage.count else {
      throw BrokenPromise(what: "what was read cannot be written and read again")
    }
    return .accepted("\(found.count) of \(store.usage.count)")
  }
}
