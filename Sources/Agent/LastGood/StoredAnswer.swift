import Model
import ProconsulBaseSubjects
import ProconsulKernel

/// The content of a `SealedAnswer`.
struct StoredAnswer: Record {
  /// As a server would send it.
  var reply = Bytes()
  var index: UInt64 = 0
  var isFiltered = false
  /// Set if the token was denied the query. Proxies need that answer as much as any other.
  var denial: String?

  init() {}

  static let schema = Schema<StoredAnswer>("StoredAnswer") {
    $0.field("Reply", \.reply)
    $0.field("Index", \.index)
    $0.field("Filtered", \.isFiltered)
    $0.field("Denial", \.denial)
  }
}

/// What the servers said to a query.
enum Outcome<Reply: Sendable>: Sendable {
  case answer(Answer<Reply>)
  case denial(String)
}

extension ReadQuery {
  /// Identifies the query across restarts, without what only orders its result.
  ///
  /// - Parameter place: its datacenter and namespace.
  func question(in place: String) -> [UInt8] {
    var query = self
    if var health = self as? HealthServiceNodes {
      health.service = health.service.folded
      query = health as? Self ?? self
    } else if var execution = self as? PreparedQueryExecute {
      execution.source = QuerySource()
      query = execution as? Self ?? self
    }
    let arguments = (query as? any ProtobufMessage)?.protobuf() ?? query.request.messagePack
    return [Self.method, place].packed + arguments
  }

  /// Nil for a result that servers send as an error, such as an unknown prepared query.
  static func store(_ outcome: Outcome<Reply>) -> StoredAnswer? {
    var stored = StoredAnswer()
    switch outcome {
    case .denial(let text): stored.denial = text
    case .answer(let answer):
      let message =
        usesGRPC ? (answer.value as? any ProtobufMessage)?.protobuf() : (try? response(answer.value))?.packed
      guard let message else { return nil }
      stored.reply = Bytes(message)
      stored.index = answer.index
      stored.isFiltered = answer.isFiltered
    }
    return stored
  }

  static func outcome(of stored: StoredAnswer) -> Outcome<Reply>? {
    if let denial = stored.denial { return .denial(denial) }
    let value: Reply? =
      if usesGRPC {
        (try? (Reply.self as? any ProtobufMessage.Type)?.init(protobuf: stored.reply.bytes)) as? Reply
      } else {
        (try? Response(packed: stored.reply.bytes)).map { (response: Response) -> Reply in reply(response) }
      }
    guard let value else { return nil }
    var answer = Answer(value: value, index: stored.index)
    answer.isFiltered = stored.isFiltered
    return .answer(answer)
  }
}

extension HealthServiceNodes {
  /// The query for all instances, if this one selects among them by what they show.
  var unselected: HealthServiceNodes? {
    var all = self
    all.tags = []
    all.health = .all
    all.selection = NodeSelection()
    return all == self ? nil : all
  }
}

/// MessagePack of values that need not be records.
extension FieldValue {
  fileprivate var packed: [UInt8] {
    var writer = MessagePackWriter()
    encode(&writer)
    return writer.bytes
  }

  fileprivate init(packed bytes: [UInt8]) throws {
    self = try bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      reader.acceptsOptInFields = true
      return try Self(from: &reader)
    }
  }

}
