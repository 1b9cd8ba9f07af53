import ConsulClient
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulAgent
import ProconsulDNS
import ProconsulTelemetry

/// Puts questions to Consul and to the copy, and tells differences from what has changed since the snapshot.
///
/// Any server answers at first. If the answers differ, the indexes must prove that Consul's data is still that of the
/// snapshot, both before and after the question is repeated to the leader.
struct AnswerComparer {
  /// Where Consul answers DNS queries, and with which permissions.
  struct NameServer {
    let address: String
    /// The secrets of the tokens that the agent may be using; it does not show which.
    let tokens: [String]
    /// The reads that cover the permissions of these tokens.
    let dependencies: [APIRequest]
  }

  private enum Attempt {
    /// `index` is that of Consul's answer; 0 if it has none.
    case compared(AnswerComparison.Result, index: UInt64)
    /// Consul's release or configuration lacks the feature.
    case unavailable
    case failed(String)
  }

  /// After this many DNS queries in a row without a usable response, no further ones are sent.
  private static let silencesMax = 3

  var consul: PacedReader
  let copy: DatacenterCopy
  let copyClient: ConsulClient
  /// The Raft index of the snapshot.
  let index: UInt64
  /// Nil if DNS is not compared.
  let nameServer: NameServer?
  var tally = RehearsalTally()
  /// The paths of the dependencies that are known to have changed.
  var changed: Set<String> = []
  var silences = 0

  mutating func ask(_ question: Question) async throws {
    var attempt = try await attempt(question, fromLeader: false)
    if case .compared(let result, let shown) = attempt, !result.differences.isEmpty {
      guard try await isUnchanged(question, shown) else { return tally.leaveOut(question) }
      attempt = try await self.attempt(question, fromLeader: true)
    }
    switch attempt {
    case .compared(let result, let shown):
      if !result.differences.isEmpty, try await !isUnchanged(question, shown) { return tally.leaveOut(question) }
      tally.add(result, of: question)
    case .unavailable: break
    case .failed(let reason): tally.fail(question, reason)
    }
  }

  /// The copy's answer; null if it has none.
  func ours(_ request: APIRequest) async throws -> Dynamic {
    PacedReader.outcome(of: try await copyClient.send(request)).value
  }

  private mutating func attempt(_ question: Question, fromLeader: Bool) async throws -> Attempt {
    switch question.subject {
    case .dns(let asked): return try await attempt(asked)
    case .http(let request):
      let (outcome, shown) = try await consul.read(request, fromLeader: fromLeader)
      switch outcome {
      case .disabled: return .unavailable
      case .absent where question.area == .configEntries: return .unavailable
      case .denied where request.token == nil: return .failed("the token lacks a permission")
      case .failed(let reason, _): return .failed(reason)
      case .value, .absent, .denied: break
      }
      let own = try await ours(request)
      return .compared(AnswerComparison.compare(outcome.value, own, as: question.shape, index: index), index: shown)
    }
  }

  private mutating func attempt(_ question: DNSQuestion) async throws -> Attempt {
    guard let nameServer else { return .unavailable }
    let silence = Attempt.failed("no usable response from \(nameServer.address) over TCP; see -dns-addr")
    guard silences < Self.silencesMax else { return silence }
    try await consul.waitForTurn()
    let response = try await DNSClient.ask(
      question, at: [nameServer.address], onlyOverTCP: true, on: MultiThreadedEventLoopGroup.singleton.any(),
      logger: LogOutput.logger("rehearsal"))
    silences = response == nil ? silences + 1 : 0
    guard let theirs = response?.comparable(copy.dnsSettings) else { return silence }
    var result = AnswerComparison.Result()
    for token in nameServer.tokens where result.equal == 0 {
      let own = await copy.answer(question, token: token)?.comparable(copy.dnsSettings) ?? .null
      result = AnswerComparison.compare(theirs, own, as: .document, index: index)
    }
    return .compared(result, index: 0)
  }

  /// - Parameter shown: the index of Consul's answer to the question.
  private mutating func isUnchanged(_ question: Question, _ shown: UInt64) async throws -> Bool {
    // Records have been judged by their own indexes.
    if case .records = question.shape { return true }
    var dependencies = question.dependencies
    if case .dns = question.subject { dependencies += nameServer?.dependencies ?? [] }
    guard shown <= index, !dependencies.contains(where: { changed.contains($0.path) }) else { return false }
    for request in dependencies {
      guard let version = try await version(of: request, fromLeader: true), version <= index else {
        changed.insert(request.path)
        return false
      }
      // A DNS query cannot ask for the leader, so the server that answers it must not be behind.
      if case .dns = question.subject, try await self.version(of: request, fromLeader: false) != version {
        return false
      }
    }
    return true
  }

  /// The index of the last change; nil if the record is gone or cannot be read.
  private mutating func version(of request: APIRequest, fromLeader: Bool) async throws -> UInt64? {
    let (outcome, shown) = try await consul.read(request, fromLeader: fromLeader)
    guard outcome.value != .null else { return nil }
    // The index of the response may be that of the whole table.
    return (outcome.value["Node"] ?? outcome.value)["ModifyIndex"]?.uint ?? shown
  }
}
