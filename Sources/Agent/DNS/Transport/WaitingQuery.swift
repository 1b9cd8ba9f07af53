import Basics
import NIOCore

/// A query that waits for data, with the results so far. Only used on the engine's loop.
final class WaitingQuery {
  /// The query and its client.
  struct Subject {
    let query: DNSQuery
    let transport: DNSTransport
    let client: DNSAddress?
    /// When the query arrived, if its duration is measured.
    let start: ContinuousClock.Instant?

    init(
      _ query: DNSQuery, _ transport: DNSTransport, client: DNSAddress? = nil, start: ContinuousClock.Instant? = nil
    ) {
      self.query = query
      self.transport = transport
      self.client = client
      self.start = start
    }
  }

  /// Maximum number of rounds: aliases may lead to further aliases.
  static let roundMax = 16

  let subject: Subject
  /// The settings when the query arrived.
  let configuration: ResolverConfiguration
  /// The initial random state, so that every round picks the same instances.
  let random: LoopRandom
  let delivery: QueryEngine.Delivery
  var answers: [CatalogLookup: CatalogAnswer] = [:]
  var upstream: [DNSQuestion: [DNSRecord]] = [:]
  var missing = 0
  var rounds = 0

  init(
    _ subject: Subject, _ configuration: ResolverConfiguration, random: LoopRandom,
    delivery: @escaping QueryEngine.Delivery
  ) {
    self.subject = subject
    self.configuration = configuration
    self.random = random
    self.delivery = delivery
  }
}

/// The resolver's context: the catalog, and the results of a waiting query.
struct EngineContext: ResolverContext {
  let engine: QueryEngine
  let configuration: ResolverConfiguration
  let waitingQuery: WaitingQuery?
  let unanswered = UnansweredLookups()

  func find(_ lookup: CatalogLookup) -> CatalogAnswer? {
    if let known = waitingQuery?.answers[lookup] { return known }
    let slot = LookupSlot()
    engine.environment.catalog.find(lookup, configuration.readOptions, on: engine.loop, engine.loop.confined(slot.fill))
    if let answer = slot.answer { return answer }
    unanswered.slots[lookup] = slot
    return nil
  }

  func upstream(_ question: DNSQuestion) -> [DNSRecord]? { waitingQuery?.upstream[question] }
}

/// The lookups of one round that the catalog did not answer immediately.
final class UnansweredLookups {
  var slots: [CatalogLookup: LookupSlot] = [:]

  func whenAnswered(_ lookup: CatalogLookup, _ body: @escaping (CatalogAnswer) -> Void) {
    guard let slot = slots[lookup] else { return body(.failed("lookup was not made")) }
    slot.whenFilled = body
  }
}

/// Receives one answer of the catalog, immediately or later.
final class LookupSlot {
  private(set) var answer: CatalogAnswer?
  var whenFilled: ((CatalogAnswer) -> Void)?

  func fill(_ answer: CatalogAnswer) {
    self.answer = answer
    whenFilled?(answer)
    whenFilled = nil
  }
}

/// Random numbers for the order of answers: fast, not secure (xorshift128+ seeded by the system).
struct LoopRandom: RandomNumberGenerator {
  private var state: (UInt64, UInt64)

  init() {
    state = (UInt64.random(in: 1 ... .max), UInt64.random(in: 1 ... .max))
  }

  mutating func next() -> UInt64 {
    var first = state.0
    let second = state.1
    state.0 = second
    first ^= first << 23
    state.1 = first ^ second ^ (first >> 17) ^ (second >> 26)
    return state.1 &+ second
  }
}
