import Basics
import Logging
import Model
import NIOCore
import Synchronization

/// State shared by all engines of a server.
final class EngineEnvironment: Sendable {
  let catalog: any DNSCatalog
  let observer: (any DNSObserver)?
  let logger: Logger
  let recursors: RecursorDirectory
  private let current: Mutex<ResolverConfiguration>

  init(
    _ configuration: ResolverConfiguration, listeners: [SocketAddress] = [], catalog: any DNSCatalog,
    observer: (any DNSObserver)?, logger: Logger
  ) {
    current = Mutex(configuration)
    self.catalog = catalog
    self.observer = observer
    self.logger = logger
    recursors = RecursorDirectory(listeners: listeners, logger: logger)
  }

  var configuration: ResolverConfiguration {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }
}

/// Answers queries on one event loop, with reusable buffers. If local state has the answer, it is returned immediately;
/// otherwise the engine waits for the catalog or upstream servers and delivers the response later.
///
/// Only used on its loop.
final class QueryEngine {
  /// Maximum number of waiting queries; further ones fail, so that clients retry.
  static let waitingMax = 8192

  /// Receives a late response; the bytes are only valid during the call.
  typealias Delivery = (UnsafeRawBufferPointer) -> Void

  enum Outcome {
    /// The response is in ``QueryEngine/answer``.
    case ready
    /// There is no response.
    case none
    /// The response is delivered later.
    case later
  }

  let loop: any EventLoop
  let environment: EngineEnvironment
  private var writer = DNSMessageWriter()
  let upstream: UpstreamClient
  /// Yields one seed for each query.
  private var seeds = SeededRandom(seed: .random(in: 0 ... .max))
  private var draft = AnswerDraft()
  private var order: [Int] = []
  private(set) var waitingCount = 0

  init(loop: any EventLoop, environment: EngineEnvironment) {
    self.loop = loop
    self.environment = environment
    upstream = UpstreamClient(loop: loop, directory: environment.recursors, logger: environment.logger)
  }

  /// The latest response; valid until the next call.
  var answer: UnsafeRawBufferPointer { writer.bytes }

  /// Parses and answers a message.
  /// - Parameters:
  ///   - client: the client's address.
  ///   - token: the client's own; nil for the agent's.
  ///   - delivery: returns the receiver of a late response; called only for `.later`.
  func handle(
    _ bytes: UnsafeRawBufferPointer, over transport: DNSTransport, from client: @autoclosure () -> DNSAddress?,
    token: String? = nil, in scope: Scope? = nil, delivery: () -> Delivery
  ) -> Outcome {
    let start = environment.observer == nil ? nil : ContinuousClock.now
    switch DNSRequest(bytes) {
    case .ignore:
      return .none
    case .refuse(let id, let flags, let code):
      writer.begin(id: id, flags: flags.echoed.with(code))
      return .ready
    case .query(let query):
      var configuration = environment.configuration
      if token != nil || scope != nil {
        configuration = ResolverConfiguration(configuration, token: token, in: scope ?? configuration.readOptions.scope)
      }
      if let version = query.extension?.version, version > 0 {
        draft.removeAll()
        write(draft, .badVersion, [], WaitingQuery.Subject(query, transport), configuration)
        return .ready
      }
      let client = query.extension?.clientSubnet?.address ?? client()
      let subject = WaitingQuery.Subject(query, transport, client: client, start: start)
      return handle(subject, bytes, configuration, delivery)
    }
  }

  private func handle(
    _ subject: WaitingQuery.Subject, _ bytes: UnsafeRawBufferPointer, _ configuration: ResolverConfiguration,
    _ delivery: () -> Delivery
  ) -> Outcome {
    let seed = seeds.next()
    let context = EngineContext(
      engine: self, configuration: configuration, waitingQuery: nil, lookups: PendingLookups(on: loop))
    switch resolve(subject, context, seed: seed) {
    case .done:
      observe(subject, configuration)
      return .ready
    case .needs(let needs):
      let waitingQuery = WaitingQuery(subject, configuration, context.lookups, seed: seed, delivery: delivery())
      guard begin(waitingQuery, configuration) else { return .ready }
      fetch(needs, to: waitingQuery)
      return .later
    case .forward:
      let waitingQuery = WaitingQuery(subject, configuration, context.lookups, seed: seed, delivery: delivery())
      guard begin(waitingQuery, configuration) else { return .ready }
      forward(Array(bytes), waitingQuery)
      return .later
    }
  }

  // MARK: Resolving

  private enum Step {
    /// The writer has the response.
    case done
    case needs([ResolverNeed])
    case forward
  }

  private func resolve(_ subject: WaitingQuery.Subject, _ context: EngineContext, seed: UInt64) -> Step {
    let configuration = context.configuration
    let response = ResponseWriter(subject.query, subject.transport, configuration)
    var resolver = Resolver(
      configuration: configuration, context: context, client: subject.client, now: Self.secondsSince1970(),
      // One record more than the limit shows that some were omitted.
      answerLimit: response.answerLimit + 1, random: SeededRandom(seed: seed), draft: take(&draft, AnswerDraft()),
      order: take(&order, []))
    let resolution = resolver.resolve(subject.query.question)
    draft = resolver.draft
    order = resolver.order
    switch resolution {
    case .answer(let code):
      let flags: DNSFlags = code == .refused ? [] : .authoritative
      write(draft, code, flags, subject, configuration, dependsOnClient: resolver.dependsOnClient)
      return .done
    case .failed(let reason):
      environment.logger.debug(
        "DNS query failed", metadata: ["name": "\(subject.query.question.name)", "error": "\(reason)"])
      draft.removeAll()
      write(draft, .serverFailure, .authoritative, subject, configuration)
      return .done
    case .needs(let needs): return .needs(needs)
    case .forward: return .forward
    }
  }

  private func write(
    _ draft: AnswerDraft, _ code: DNSResponseCode, _ flags: DNSFlags, _ subject: WaitingQuery.Subject,
    _ configuration: ResolverConfiguration, dependsOnClient: Bool = false
  ) {
    let flags = configuration.hasRecursors ? flags.union(.recursionAvailable) : flags
    ResponseWriter(subject.query, subject.transport, configuration)
      .write(draft, code: code, flags: flags, dependsOnClient: dependsOnClient, to: &writer)
  }

  private func writeFailure(_ subject: WaitingQuery.Subject, _ configuration: ResolverConfiguration) {
    draft.removeAll()
    write(draft, .serverFailure, [], subject, configuration)
  }

  private func observe(_ subject: WaitingQuery.Subject, _ configuration: ResolverConfiguration) {
    guard let observer = environment.observer, let start = subject.start else { return }
    let question = subject.query.question
    let kind: DNSQueryKind =
      configuration.zone(of: question.name) != nil
      ? .domain : ReverseName.isReverse(question.name) ? .reverse : .recursive
    observer.answered(kind, type: question.type, after: ContinuousClock.now - start)
  }

  // MARK: Waiting

  /// - Returns: false if too many queries are waiting; the writer then has the response.
  private func begin(_ waitingQuery: WaitingQuery, _ configuration: ResolverConfiguration) -> Bool {
    guard waitingCount < Self.waitingMax else {
      writeFailure(waitingQuery.subject, configuration)
      return false
    }
    waitingCount += 1
    return true
  }

  private func fetch(_ needs: [ResolverNeed], to waitingQuery: WaitingQuery) {
    // All catalog lookups together count as one missing result.
    waitingQuery.missing = 1
    for case .upstream(let question) in needs {
      waitingQuery.missing += 1
      upstream.records(for: question, waitingQuery.configuration) { records in
        waitingQuery.upstream[question] = records
        self.advance(waitingQuery)
      }
    }
    waitingQuery.lookups.whenAllAreAnswered { self.advance(waitingQuery) }
  }

  /// Resolves the query again once all missing data is available.
  private func advance(_ waitingQuery: WaitingQuery) {
    waitingQuery.missing -= 1
    guard waitingQuery.missing == 0 else { return }
    waitingQuery.rounds += 1
    let context = EngineContext(
      engine: self, configuration: waitingQuery.configuration, waitingQuery: waitingQuery, lookups: waitingQuery.lookups
    )
    switch resolve(waitingQuery.subject, context, seed: waitingQuery.seed) {
    case .done:
      finish(waitingQuery, answer)
    case .needs(let needs) where waitingQuery.rounds < WaitingQuery.roundMax:
      fetch(needs, to: waitingQuery)
    case .forward:
      forward(waitingQuery.subject.query.encoded(), waitingQuery)
    case .needs:
      writeFailure(waitingQuery.subject, waitingQuery.configuration)
      finish(waitingQuery, answer)
    }
  }

  private func forward(_ message: [UInt8], _ waitingQuery: WaitingQuery) {
    let subject = waitingQuery.subject
    upstream.forward(message, subject.query.question, over: subject.transport, waitingQuery.configuration) { response in
      if let response {
        response.withUnsafeBytes { self.finish(waitingQuery, $0) }
      } else {
        self.writeFailure(subject, waitingQuery.configuration)
        self.finish(waitingQuery, self.answer)
      }
    }
  }

  private func finish(_ waitingQuery: WaitingQuery, _ bytes: UnsafeRawBufferPointer) {
    waitingCount -= 1
    observe(waitingQuery.subject, waitingQuery.configuration)
    waitingQuery.delivery(bytes)
  }

  private static func secondsSince1970() -> UInt32 {
    UInt32(truncatingIfNeeded: WallClock.seconds)
  }
}

/// Moves a value out, so that it can be modified without a copy.
private func take<Value>(_ value: inout Value, _ empty: Value) -> Value {
  let taken = value
  value = empty
  return taken
}
