import Model
import NIOCore
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore

/// The handlers shared by policies, roles, auth methods and binding rules: list, and create, read, update and delete by
/// a key in the path.
protocol ACLCollection: SendableMetatype {
  associatedtype Item: Record
  associatedtype List: ReadQuery where List.Reply == [Listed]
  /// An item as lists show it.
  associatedtype Listed: FieldValue
  associatedtype Read: ReadQuery where Read.Reply == Shown?
  /// An item as it is shown alone.
  associatedtype Shown: FieldValue
  associatedtype Change: WriteRequest where Change.Reply == Item
  associatedtype Deletion: WriteRequest

  /// The item's name in messages, such as `binding rule`.
  static var noun: String { get }
  static var plural: String { get }
  /// The query parameters that narrow a list.
  static var listParameters: [String] { get }
  /// An item in errors about its body, such as `BindingRule`.
  static var bodyName: String { get }
  /// The key in errors: `ID` or `Name`.
  static var keyName: String { get }
  static func key(of item: Item) -> String
  static func setKey(_ key: String, of item: inout Item)
  /// Why a key is invalid; nil if it is valid.
  static func problem(with key: String) -> String?
  /// The error if the body of a create request sets the key; nil if that is allowed.
  static var presetKeyError: HTTPError? { get }

  static func list(_ request: borrowing Request) -> List
  static func read(_ key: String) -> Read
  static func change(_ item: Item) -> Change
  static func deletion(_ key: String) -> Deletion
  /// Whether there was something to delete.
  static func isDeleted(_ reply: Deletion.Reply) -> Bool
}

extension ACLCollection {
  static var plural: String { noun + "s" }
  static var article: String { noun.hasPrefix("a") ? "an" : "a" }
  static var listParameters: [String] { [] }
  static var nothingToDelete: HTTPError { .notFound("Cannot find \(noun) to delete") }
  static var mismatch: HTTPError {
    .badRequest("The body's \(keyName) does not match the \(noun) in the path; omit it from the body")
  }
  static var presetKeyError: HTTPError? { mismatch }
  static func problem(with key: String) -> String? { ACLIdentifiers.problem(key, table: noun) }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let options = request.readOptions(exchange)
    exchange.read(list(request), options) { answer in
      exchange.list(exchange.head(answer, options), answer.value) { $1.encodeJSON(&$0, []) }
    }
  }

  static func read(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let key = try key(request)
    if let problem = problem(with: key) { return exchange.failRead(HTTPError.server(problem)) }
    send(read(key), request.readOptions(exchange), exchange)
  }

  static func send(_ query: Read, _ options: QueryOptions, _ exchange: Exchange) {
    exchange.read(query, options) { answer in
      guard let item = answer.value else {
        return exchange.fail(.notFound("Requested \(noun) does not exist: \(MatchedPhrase.aclNotFound)"))
      }
      exchange.json(exchange.head(answer, options)) { item.encodeJSON(&$0, []) }
    }
  }

  static func create(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let item = try ACL.decode(Item.self, request, what: bodyName)
    if let presetKeyError, !key(of: item).isEmpty { throw presetKeyError }
    write(item, request, exchange)
  }

  static func update(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    let key = try key(request)
    var item = try ACL.decode(Item.self, request, what: bodyName)
    let given = self.key(of: item)
    if !given.isEmpty, given != key { throw mismatch }
    setKey(key, of: &item)
    write(item, request, exchange)
  }

  static func delete(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    ACL.write(deletion(try key(request)), request, exchange) { reply in
      guard isDeleted(reply) else { return exchange.fail(nothingToDelete) }
      exchange.bool(true)
    }
  }

  private static func write(_ item: Item, _ request: borrowing Request, _ exchange: Exchange) {
    ACL.write(change(item), request, exchange) { stored in
      exchange.json { stored.encodeJSON(&$0) }
    }
  }

  private static func key(_ request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("Missing \(noun) \(keyName == "ID" ? "ID" : "name")") }
    return request.suffix
  }
}

/// Collections whose items have a name beside their id.
protocol NamedACLCollection: ACLCollection {
  static func read(named name: String) -> Read
}

extension NamedACLCollection {
  static func readByName(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try ACL.requireEnabled(api)
    if request.suffix.isEmpty { throw .badRequest("Missing \(noun) Name") }
    send(read(named: request.suffix), request.readOptions(exchange), exchange)
  }
}
