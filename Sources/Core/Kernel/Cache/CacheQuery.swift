import Model
import NIOCore
import ProconsulAuthorization

/// A query whose result the agent's cache can store. Equal queries have equal results.
package protocol CacheQuery: Hashable, Sendable {
  associatedtype Reply: Sendable
  /// Whether a blocking query can keep the result current. If not, the result is fetched again when it is too old for a
  /// reader.
  static var canBlock: Bool { get }
  /// Queries the servers. Some queries need more than one call.
  func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)?
  /// The event stream that carries the result, or the result of the wider query if there is one.
  var streamedService: StreamedService? { get }
  /// A query whose result contains this one's, such as all instances of a service or all keys under a listed prefix.
  func wider(keyPrefixes: [String]) -> (any CacheQuery)?
  /// Extracts this query's reply from the reply to the wider query; nil if the wider reply does not determine it.
  func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> Reply?

  // MARK: Outages

  func category(for token: String) -> AnswerCategory?
  /// Identifies the query across restarts and releases. Omits the arguments that affect only the order of the
  /// result.
  var storedName: (method: String, arguments: [UInt8]) { get }
  /// Encodes the reply for the archive; nil for a result that servers send as an error, such as an unknown prepared
  /// query.
  static func stored(_ reply: Reply) -> [UInt8]?
  static func reply(stored bytes: [UInt8]) -> Reply?
  /// A hash of what the reply means. It stands in for the index of a query that cannot block.
  static func fingerprint(_ reply: Reply) -> Int
  /// False if the reply could do harm once it is out of date.
  static func isSafeWhenStale(_ reply: Reply) -> Bool
  /// The reply corrected with the agent's local knowledge; nil if it needs no correction.
  func corrected(_ reply: Reply, by knowledge: LocalKnowledge) -> Reply?
  /// An empty reply, if the agent's own registrations alone make a useful result.
  var blankReply: Reply? { get }
}

/// Selects the settings that decide whether a result is archived for an outage.
package enum AnswerCategory: Sendable, Equatable {
  case discovery
  /// A key, or the keys under a prefix.
  case keys(String)
  /// The description of the caller's own token.
  case ownToken
}

extension CacheQuery {
  package static var canBlock: Bool { true }
  package var streamedService: StreamedService? { nil }
  package func wider(keyPrefixes: [String]) -> (any CacheQuery)? { nil }
  package func narrowed(_ wide: any Sendable, isPermitted: (Permission) -> Bool) -> Reply? { nil }
  package func category(for token: String) -> AnswerCategory? { .discovery }
  package static func fingerprint(_ reply: Reply) -> Int { stored(reply).hashValue }
  package static func isSafeWhenStale(_ reply: Reply) -> Bool { true }
  package func corrected(_ reply: Reply, by knowledge: LocalKnowledge) -> Reply? { nil }
  package var blankReply: Reply? { nil }
}

/// The cache erases the reply type, because each use of a generic type costs a metadata lookup at run time.
package typealias UntypedAnswer = Answer<any Sendable>
package typealias UntypedResult = Result<UntypedAnswer, ServerError>

extension UntypedAnswer {
  @inline(__always)
  func typed<Value>() -> Answer<Value> {
    guard let answer = typed(as: Value.self) else { preconditionFailure("a result of another query") }
    return answer
  }

  func reply<Value: Sendable>() -> Value { typed().value }
}

extension CacheQuery {
  var canBlock: Bool { Self.canBlock }
  package func stored(_ answer: UntypedAnswer) -> [UInt8]? { Self.stored(answer.reply()) }
  package func answer(stored bytes: [UInt8], index: UInt64) -> UntypedAnswer? {
    Self.reply(stored: bytes).map { Answer(value: $0, index: index).untyped }
  }
  func fingerprint(of answer: UntypedAnswer) -> Int { Self.fingerprint(answer.reply()) }
  func isSafeWhenStale(_ answer: UntypedAnswer) -> Bool { Self.isSafeWhenStale(answer.reply()) }
  var blankAnswer: UntypedAnswer? { blankReply.map { Answer(value: $0, index: 1).untyped } }

  func corrected(answer: UntypedAnswer, by knowledge: LocalKnowledge) -> UntypedAnswer? {
    corrected(answer.reply(), by: knowledge).map { answer.with($0).untyped }
  }

  func narrowed(answer: UntypedAnswer, isPermitted: (Permission) -> Bool) -> UntypedAnswer? {
    narrowed(answer.value, isPermitted: isPermitted).map { answer.with($0).untyped }
  }

  func ask(
    _ servers: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (UntypedResult) -> Void
  ) -> (any PendingQuery)? {
    fetch(from: servers, options, on: loop) { result in
      switch result {
      case .success(let answer): completion(.success(answer.untyped))
      case .failure(let error): completion(.failure(error))
      }
    }
  }
}

/// A query whose results pass through a client agent's cache, which archives them for an outage. A conforming type has to
/// declare its `Reply`, because the compiler does not infer it reliably across two protocols.
package protocol LastGoodQuery: ReadQuery, CacheQuery {}

/// A `LastGoodQuery` that is also available to `?cached` reads and to proxies.
package protocol CacheableQuery: LastGoodQuery {}

extension LastGoodQuery {
  package var cacheQuery: (any CacheQuery)? { self }
  package func isKnownToEqual(_ other: Self) -> Bool { self == other }

  package func fetch(
    from backend: any Backend, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? { backend.query(self, options, on: loop, completion) }

  package var storedName: (method: String, arguments: [UInt8]) { (Self.method, request.messagePack) }
  package static func stored(_ reply: Reply) -> [UInt8]? { (try? response(reply))?.packed }
  package static func reply(stored bytes: [UInt8]) -> Reply? {
    (try? Response(packed: bytes)).map { (response: Response) -> Reply in reply(response) }
  }
}

extension LastGoodQuery where Self: GRPCQuery {
  package var storedName: (method: String, arguments: [UInt8]) { (Self.method, protobuf()) }
  package static func stored(_ reply: Reply) -> [UInt8]? { reply.protobuf() }
  package static func reply(stored bytes: [UInt8]) -> Reply? { try? Reply(protobuf: bytes) }
}

/// MessagePack encoding for values that need not be records.
extension FieldValue {
  package var packed: [UInt8] {
    var writer = MessagePackWriter()
    encode(&writer)
    return writer.bytes
  }

  package init(packed bytes: [UInt8]) throws {
    self = try bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      reader.acceptsOptInFields = true
      return try Self(from: &reader)
    }
  }
}
