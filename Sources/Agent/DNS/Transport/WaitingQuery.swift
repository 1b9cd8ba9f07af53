import Basics
import NIOCore

/// A query that waits for data, with the results so far. Only used on the engine's loop.
final class WaitingQuery {
  /// The query and its client.
  final class Subject {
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
  /// Determines the random choices of this query alone, so that every round picks the same instances.
  let seed: UInt64
  let delivery: QueryEngine.Delivery
  let lookups: PendingLookups
  var upstream: [DNSQuestion: [DNSRecord]] = [:]
  var missing = 0
  var rounds = 0

  init(
    _ subject: Subject, _ configuration: ResolverConfiguration, _ lookups: PendingLookups, seed: UInt64,
    delivery: @escaping QueryEngine.Delivery
  ) {
    self.subject = subject
    self.configuration = configuration
    self.lookups = lookups
    self.seed = seed
    self.delivery = delivery
  }
}

/// The resolver's context: the catalog, and the results of a waiting query.
struct EngineContext: ResolverContext {
  let engine: QueryEngine
  let configuration: ResolverConfiguration
  let waitingQuery: WaitingQuery?
  let lookups: PendingLookups

  func find(_ lookup: CatalogLookup) -> CatalogAnswer? {
    lookups.answer(to: lookup) {
      engine.environment.catalog.find(lookup, configuration.readOptions, on: engine.loop, $0)
    }
  }

  func upstream(_ question: DNSQuestion) -> [DNSRecord]? { waitingQuery?.upstream[question] }
}
