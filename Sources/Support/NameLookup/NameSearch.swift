import NIOCore
import ProconsulDialing

/// Decides which server is asked for which name, until a host has addresses or nothing is left to try.
///
/// Each candidate is asked of one server after the other, for both families at once. As with Consul, a candidate that fails does
/// not end the search, and the failure that is reported is that of the name as it was given.
struct NameSearch {
  enum Family: CaseIterable { case ipv4, ipv6 }

  enum Reply: Equatable {
    /// Empty if the name has only other records.
    case addresses([SocketAddress])
    case noSuchName
    case failed(LookupFailure.Reason)
  }

  struct Question: Equatable {
    let name: String
    let server: String
    let families: [Family]
  }

  enum Step: Equatable {
    case ask(Question)
    /// A reply to the last question is missing.
    case wait
    /// Only the reply for IPv6 is missing, and the search can do without. Some servers and firewalls drop those questions.
    case waitBriefly
    case found([SocketAddress])
    case failed(LookupFailure.Reason, server: String?)
  }

  private let host: String
  /// The servers in the order of all tries for one candidate.
  private let tries: [String]
  /// The first is the current one.
  private var candidates: ArraySlice<String>
  private var tryIndex = 0
  /// The latest replies for the current candidate.
  private var replies: [Family: Reply] = [:]
  private var awaited: [Family] = []
  private var failure = Step.failed(.noSuchHost, server: nil)

  /// - Parameter turn: counts the searches, for the option `rotate`.
  init(_ host: String, _ settings: ResolverSettings, turn: Int = 0) {
    self.host = host
    candidates = settings.candidates(for: host)[...]
    let servers = settings.servers
    let first = settings.rotates ? turn % servers.count : 0
    tries = (0..<servers.count * settings.attempts).map { servers[(first + $0) % servers.count] }
  }

  mutating func begin() -> Step { ask() }

  mutating func receive(_ reply: Reply, for family: Family) -> Step {
    replies[family] = reply
    awaited.removeAll { $0 == family }
    guard awaited.isEmpty else { return awaited == [.ipv6] && canDoWithoutIPv6 ? .waitBriefly : .wait }
    let isSettled = unanswered.isEmpty || canDoWithoutIPv6
    if !isSettled, tryIndex + 1 < tries.count {
      tryIndex += 1
      return ask()
    }
    let found = addresses(.ipv4) + addresses(.ipv6)
    guard found.isEmpty else { return .found(found) }
    if candidates.popFirst() == host {
      var reason = LookupFailure.Reason.noSuchHost
      if !isSettled, case .failed(let cause)? = replies[unanswered[0]] { reason = cause }
      failure = .failed(reason, server: tries[tryIndex])
    }
    tryIndex = 0
    replies = [:]
    return ask()
  }

  private mutating func ask() -> Step {
    guard let name = candidates.first else { return failure }
    awaited = unanswered
    return .ask(Question(name: name, server: tries[tryIndex], families: awaited))
  }

  private var canDoWithoutIPv6: Bool { replies[.ipv4] == .noSuchName || !addresses(.ipv4).isEmpty }

  private var unanswered: [Family] {
    Family.allCases.filter {
      switch replies[$0] {
      case nil, .failed: true
      case .addresses, .noSuchName: false
      }
    }
  }

  private func addresses(_ family: Family) -> [SocketAddress] {
    if case .addresses(let found)? = replies[family] { found } else { [] }
  }
}
