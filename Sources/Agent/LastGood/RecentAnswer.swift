import Model
import ProconsulKernel

/// An answer as a read has left it.
protocol RecentAnswer: AnyObject, Sendable {
  /// Identifies what was asked across restarts.
  var question: [UInt8] { get }
  /// Nil if there is nothing to keep, and an earlier answer no longer holds.
  var stored: StoredAnswer? { get }
  /// Answers with the same version are nearly always the same.
  var version: UInt64 { get }
  /// When a server last had it, in seconds since 1970.
  var confirmedAt: Int { get }
  var isAlwaysKept: Bool { get }
  var rank: SealedAnswer.Rank { get }
}

final class TypedAnswer<Query: ReadQuery>: RecentAnswer {
  private let query: Query
  private let datacenter: String
  let outcome: Outcome<Query.Reply>
  let version: UInt64
  let confirmedAt: Int
  let isAlwaysKept: Bool

  init(_ query: Query, _ datacenter: String, _ outcome: Outcome<Query.Reply>, confirmedAt: Int, isAlwaysKept: Bool) {
    self.query = query
    self.datacenter = datacenter
    self.outcome = outcome
    self.confirmedAt = confirmedAt
    self.isAlwaysKept = isAlwaysKept
    switch outcome {
    case .denial: version = 0
    // A prepared query has no index, so it gets a new version every ten seconds.
    case .answer(let answer) where answer.index == 1: version = UInt64(truncatingIfNeeded: confirmedAt / 10)
    case .answer(let answer): version = answer.isFiltered ? ~answer.index : answer.index
    }
  }

  var question: [UInt8] { query.question(in: datacenter) }
  var stored: StoredAnswer? { Query.store(outcome) }

  /// Anybody can ask for names that do not exist, which must not displace the others.
  var rank: SealedAnswer.Rank {
    if isAlwaysKept { return .alwaysKept }
    guard case .answer(let answer) = outcome else { return .empty }
    if case Optional<Any>.none = answer.value as Any { return .empty }
    return (answer.value as? any Collection)?.isEmpty == true ? .empty : .ordinary
  }
}

/// Bytes that are not the answer to a query, such as a certificate.
final class NamedAnswer: RecentAnswer {
  let question: [UInt8]
  let stored: StoredAnswer?
  let version = UInt64.random(in: .min ... .max)
  let confirmedAt: Int
  let isAlwaysKept = false
  let rank = SealedAnswer.Rank.ordinary

  init(_ name: String, _ bytes: [UInt8]?, confirmedAt: Int) {
    question = Array(name.utf8)
    stored = bytes.map { bytes in
      var stored = StoredAnswer()
      stored.reply = Bytes(bytes)
      return stored
    }
    self.confirmedAt = confirmedAt
  }
}
