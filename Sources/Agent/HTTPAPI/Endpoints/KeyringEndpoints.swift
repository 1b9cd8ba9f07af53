import Model
import ProconsulOperator
import ProconsulRoutes

/// `/v1/operator/keyring`: gossip encryption keys.
enum KeyringEndpoints {
  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var keyring = KeyringRequest(.list, token: exchange.token)
    keyring.relayFactor = try relayFactor(request)
    keyring.localOnly = try localOnly(request)
    perform(keyring, api, exchange) { responses in
      exchange.json { $0.array(responses) { $1.encodeJSON(&$0) } }
    }
  }

  static func install(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try change(api, request, exchange) { .install($0) }
  }

  static func use(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try change(api, request, exchange) { .use($0) }
  }

  static func remove(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try change(api, request, exchange) { .remove($0) }
  }

  private static func change(
    _ api: API, _ request: borrowing Request, _ exchange: Exchange, _ operation: (String) -> KeyringOperation
  ) throws(HTTPError) {
    let body = try request.decode(KeyringKey.self, DecodingContext(.api))
    var keyring = KeyringRequest(operation(body.key), token: exchange.token)
    keyring.relayFactor = try relayFactor(request)
    if try localOnly(request) {
      throw .badRequest("Key changes always apply to every datacenter; omit ?local-only")
    }
    perform(keyring, api, exchange) { _ in exchange.empty() }
  }

  private static func perform(
    _ request: KeyringRequest, _ api: API, _ exchange: Exchange,
    _ done: @escaping @Sendable ([KeyringResponse]) -> Void
  ) {
    exchange.respond(api.control.keyring(request, on: exchange.loop)) { responses in
      if let problem = problem(responses) { exchange.fail(.server(problem)) } else { done(responses) }
    }
  }

  /// All errors, by pool and member; nil if there are none.
  private static func problem(_ responses: [KeyringResponse]) -> String? {
    let errors = responses.filter { !$0.error.isEmpty }.flatMap { response in
      let pool = response.isWAN ? "WAN" : "\(response.datacenter) (LAN)"
      return ["\(pool) error: \(response.error)"] + response.messages.map { "\($0.key): \($0.value)" }
    }
    return errors.isEmpty ? nil : ErrorList.text(errors)
  }

  /// How many other members relay each response, in case the direct one is lost.
  private static func relayFactor(_ request: borrowing Request) throws(HTTPError) -> UInt8 {
    guard let text = request.query["relay-factor"], !text.isEmpty else { return 0 }
    guard let factor = Int(text) else {
      throw .badRequest("?relay-factor \(text.goQuoted) is not an integer; use a number from 0 to 5")
    }
    guard (0...5).contains(factor) else {
      throw .badRequest("?relay-factor is out of range; use a number from 0 to 5")
    }
    return UInt8(factor)
  }

  private static func localOnly(_ request: borrowing Request) throws(HTTPError) -> Bool {
    guard let text = request.query["local-only"], !text.isEmpty else { return false }
    guard let value = Bool(goText: text) else {
      throw .badRequest("?local-only \(text.goQuoted) is not a boolean; use true or false")
    }
    return value
  }
}

/// The body of requests that change keys.
struct KeyringKey: Record {
  var key = ""

  static let schema = Schema<KeyringKey>("agent.keyringArgs") { $0.field("Key", \.key) }
}
