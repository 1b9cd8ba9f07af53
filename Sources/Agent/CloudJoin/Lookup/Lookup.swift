import Basics
import Model
import ProconsulFiles
import ProconsulOutbound
import Synchronization

/// One run of a query. It holds the steps that providers share, and collects the secrets that pass through them: error responses
/// may repeat what was sent.
final class Lookup: Sendable {
  /// Of one list.
  static let pageMax = 1000
  /// Of one page, in bytes.
  static let pageSizeMax = 16 << 20
  /// The length of an error in bytes, with room for 1 KiB of a program's standard error.
  private static let errorMax = 1280

  let host: any DiscoveryHost
  private let secrets: Mutex<Set<String>>
  private let retry: RetryRule?

  /// - Parameter retry: nil when discovering servers, because the caller soon repeats the whole query.
  init(_ host: any DiscoveryHost, secrets: [Secret], retry: RetryRule? = nil) {
    self.retry = retry
    self.host = host
    self.secrets = Mutex(Set(secrets.map(\.revealed)))
  }

  /// Nil if unset or empty.
  func variable(_ name: String) -> String? { host.variables[name].flatMap { $0.isEmpty ? nil : $0 } }

  /// Runs `steps`, and removes secrets from any error that they throw.
  func run<Value>(_ steps: (Lookup) async throws -> Value) async throws(DiscoveryError) -> Value {
    do {
      return try await steps(self)
    } catch {
      // Secrets first, so that none is cut in half.
      throw DiscoveryError(hidingSecrets(in: "\(error)").shortened(to: Self.errorMax).printable())
    }
  }

  // MARK: Secrets

  /// The text of a secret, which errors will not show.
  @discardableResult func use(_ secret: Secret) -> String {
    secrets.withLock { _ = $0.insert(secret.revealed) }
    return secret.revealed
  }

  func hidingSecrets(in text: String) -> String {
    // Replacing a few letters would garble the message, and show them by their absence.
    let forms = secrets.withLock { $0 }.filter { $0.utf8.count >= 4 }.flatMap { [$0, FormEncoding.escape($0)] }
    return forms.sorted { $0.count > $1.count }.reduce(text) { $0.replacing($1, with: "hidden") }
  }

  // MARK: Files and programs

  func text(ofFile path: String) async throws -> String {
    guard let content = try await host.read(path) else { throw DiscoveryError("\(path) does not exist") }
    do {
      return try TextFile.string(content)
    } catch {
      throw DiscoveryError("\(path): \(error)")
    }
  }

  /// The standard output of a program that succeeds.
  func output(of command: [String], variables: [String: String] = [:]) async throws -> [UInt8] {
    let result = try await host.run(command, variables: variables)
    guard let failure = result.failure else { return result.output }
    let reason = hidingSecrets(in: String(decoding: result.errors, as: UTF8.self)).trimmed
    let excerpt = String(decoding: reason.utf8.prefix(1024), as: UTF8.self)
    throw DiscoveryError("\(command.first ?? ""): \(failure)" + (excerpt.isEmpty ? "" : ": \(excerpt)"))
  }

  // MARK: Requests

  /// The body of a successful response of an API.
  func body(of request: OutboundRequest) async throws -> [UInt8] {
    var request = request
    request.answerLimit = Self.pageSizeMax
    request.timeout = .seconds(30)
    // The POST requests of a query only read data or request a token, so they are safe to retry.
    request.retry = retry ?? RetryRule()
    return try await successfulBody(of: request)
  }

  func json(_ request: OutboundRequest) async throws -> Dynamic {
    try Self.object(await body(of: request), from: request)
  }

  /// Returns the body of a successful response from a metadata service.
  func metadata(_ request: OutboundRequest) async throws -> [UInt8] {
    var request = request
    // Outside of its cloud, nothing answers.
    request.timeout = .seconds(5)
    request.retry = retry ?? .never
    request.retry.repeatsUnanswered = false
    return try await successfulBody(of: request.direct)
  }

  func metadataJSON(_ request: OutboundRequest) async throws -> Dynamic {
    try Self.object(await metadata(request), from: request)
  }

  private func successfulBody(of request: OutboundRequest) async throws -> [UInt8] {
    try Task.checkCancellation()
    let response: OutboundResponse
    do {
      response = try await host.send(request)
    } catch {
      throw DiscoveryError("\(request.summary): \(error.reason)")
    }
    guard (200..<300).contains(response.status) else {
      let reason = ErrorResponse.reason(in: response.body).map { ": \($0)" } ?? ""
      throw DiscoveryError("\(request.summary): status \(response.status)\(reason)")
    }
    return response.body
  }

  private static func object(_ body: [UInt8], from request: OutboundRequest) throws -> Dynamic {
    guard let value = try? Dynamic(json: body), value.object != nil else {
      throw DiscoveryError("\(request.summary): the response is not a JSON object")
    }
    return value
  }

  /// The access token in the response of an OAuth 2.0 token endpoint (RFC 6749, section 5.1).
  func accessToken(in response: Dynamic, named name: String = "access_token") throws -> Secret {
    guard let token = response[name]?.text else {
      throw DiscoveryError("the response of the token service has no \(name)")
    }
    return Secret(token)
  }

  /// A GET request with a bearer token.
  func get(_ url: String, _ parameters: Parameters = [], token: Secret) -> OutboundRequest {
    .get(url, parameters, headers: [("Authorization", "Bearer \(use(token))")])
  }

  /// All items of a list. If one page fails, the list does.
  ///
  /// - Parameter page: fetches the page at a cursor, or the first one, and returns the cursor of the next.
  func pages<Item>(_ page: (_ cursor: String?) async throws -> (items: [Item], next: String?)) async throws -> [Item] {
    var all: [Item] = []
    var cursor: String?
    for _ in 0..<Self.pageMax {
      let (items, next) = try await page(cursor)
      all += items
      guard all.count <= 100_000 else { break }
      guard let next, !next.isEmpty else { return all }
      guard next != cursor else {
        throw DiscoveryError("the API returned a page that links to itself as the next page")
      }
      cursor = next
    }
    throw DiscoveryError("the list has more than \(Self.pageMax) pages or 100000 items: narrow the query")
  }
}
