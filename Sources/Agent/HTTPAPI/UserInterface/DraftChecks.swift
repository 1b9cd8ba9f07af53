import Model
import NIOCore
import NIOPosix
import ProconsulAuthorization
import ProconsulHCL
import ProconsulHTTPServer
import ProconsulMeshRules
import ProconsulRoutes

/// Tells the web interface what the servers would make of a text that is not saved yet. Nothing is read or stored.
enum DraftChecks {
  /// The usual limit of a key's value.
  private static let bytesMax = 512 * 1024

  static func parse(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    guard let syntax = ParsedDraft.Syntax(rawValue: request.suffix) else {
      throw .badRequest("Unknown syntax \(request.suffix.goQuoted); use hcl, rules or config-entry")
    }
    try requireSmallBody(request)
    let text = String(buffer: request.body)
    let hasTenancy = api.settings.hasTenancy
    answer(exchange) { ParsedDraft(text, syntax, hasTenancy: hasTenancy) }
  }

  static func matchPermissions(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    try requireSmallBody(request)
    let question = try request.decode(PermissionQuestion.self)
    // Matching takes time in proportion to the length of each pattern times that of the text.
    let sample = question.request
    let length = sample.headers.reduce(sample.path.utf8.count) { $0 + $1.value.utf8.count }
    guard length <= 2048, question.permissions.count <= 1024 else {
      throw .badRequest(
        "The test accepts at most 1024 permissions, and a request with at most 2048 bytes of path and headers")
    }
    answer(exchange) { PermissionMatch(position: sample.firstMatch(among: question.permissions)) }
  }

  private static func requireSmallBody(_ request: borrowing Request) throws(HTTPError) {
    if request.body.readableBytes > bytesMax {
      throw HTTPError(.contentTooLarge, "Only texts of up to \(bytesMax) bytes can be checked")
    }
  }

  private static func answer(_ exchange: Exchange, _ make: @escaping @Sendable () -> some Record) {
    exchange.respond(NIOThreadPool.singleton.runIfActive(eventLoop: exchange.loop, make)) { result in
      exchange.json { result.encodeJSON(&$0) }
    }
  }
}

/// What is wrong with a text, and what it means.
struct ParsedDraft: Record {
  enum Syntax: String {
    case hcl, rules
    case configEntry = "config-entry"
  }

  /// Why it cannot be read; "" if it can.
  var error = ""
  var warnings: [String] = []
  /// A config entry as the JSON that `PUT /v1/config` takes.
  var json = ""

  init() {}

  init(_ text: String, _ syntax: Syntax, hasTenancy: Bool = false) {
    do {
      switch syntax {
      case .hcl: _ = try HCL.parse(text)
      case .rules:
        let parsed = try PolicyRules(text, readsBlocks: hasTenancy)
        warnings = parsed.warnings
        if parsed.rules.isEmpty, parsed.blocks.isEmpty {
          warnings.append("There is no rule, so this policy grants nothing")
        }
      case .configEntry:
        let document = try HCL.parse(text)
        try document.requireSingleRecord()
        let entry = try ConfigEntry(body: document.plain, blocks: true, acceptsNamespaces: true)
        json = entry.record.json
        warnings = entry.caveats
      }
    } catch {
      self.error = "\(error)"
    }
  }

  static let schema = Schema<ParsedDraft>("ParsedDraft") {
    $0.field("Error", \.error, .omitEmpty)
    $0.field("Warnings", \.warnings)
    $0.field("JSON", \.json, .omitEmpty)
  }
}

private struct PermissionQuestion: Record {
  var permissions: [IntentionPermission] = []
  var request = SampleRequest()

  static let schema = Schema<PermissionQuestion>("PermissionQuestion") {
    $0.field("Permissions", \.permissions)
    $0.field("Request", \.request)
  }
}

/// Which permission of an intention decides a request.
struct PermissionMatch: Record {
  /// From 0; nil if none applies.
  var position: Int?

  static let schema = Schema<PermissionMatch>("PermissionMatch") { $0.field("Position", \.position) }
}
