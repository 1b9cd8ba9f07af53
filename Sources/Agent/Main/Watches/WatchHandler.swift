import ConsulClient
import Model
import ProconsulOutbound
import ProconsulProcesses
import Subprocess
import Synchronization

/// The handler of a watch, called with each new state.
enum WatchHandler: Sendable {
  /// A program or shell script. It gets the view as JSON on standard input and the index in `CONSUL_INDEX`, or, for the agent's
  /// local state, the hash in `CONSUL_HASH`.
  case program([String])
  case script(String)
  /// An HTTP request with the view as its body.
  case http(WatchRequest)

  /// Why a definition has no valid handler.
  enum Problem: Error, Equatable, CustomStringConvertible {
    case missing
    case wrongMember(String)

    var description: String {
      switch self {
      case .missing: "the watch has no handler: set args, or handler_type = http"
      case .wrongMember(let name): "Invalid value of \(name)"
      }
    }
  }

  /// How much of the program's output is logged, in bytes.
  private static let outputMax = 4096

  init(_ definition: DynamicMap) throws(Problem) {
    if definition["handler_type"]?.string == "http" {
      guard let configuration = definition["http_handler_config"] else { throw .missing }
      self = .http(try WatchRequest(configuration))
    } else if let script = definition["handler"]?.string, !script.isEmpty {
      self = .script(script)
    } else if case .array(let words)? = definition["args"], !words.isEmpty {
      var arguments: [String] = []
      for word in words {
        guard let text = word.string else { throw .wrongMember("args") }
        arguments.append(text)
      }
      self = .program(arguments)
    } else {
      throw .missing
    }
  }

  /// Calls the handler and waits until it finishes. Returns an error message on failure.
  func call(_ update: Watch.Update) async -> String? {
    switch self {
    case .program(let words): await Self.run(words, update)
    case .script(let script): await Self.run([Environment["SHELL"] ?? "/bin/sh", "-c", script], update)
    case .http(let request): await request.send(update)
    }
  }

  private static func run(_ words: [String], _ update: Watch.Update) async -> String? {
    guard !words.isEmpty else { return "no program" }
    var program = ChildProgram(words)
    program.variables = [update.position.variable: update.position.value]
    let kept = Mutex<[UInt8]>([])
    do {
      let ending = try await program.run(input: update.json + [UInt8(ascii: "\n")]) { piece in
        kept.withLock { $0 += piece.prefix(outputMax - $0.count) }
      }
      let output = String(decoding: kept.withLock { $0 }, as: UTF8.self)
      switch ending {
      case .exited(0): return nil
      case .exited(let code): return "exit status \(code)" + (output.isEmpty ? "" : ": \(output)")
      case .signaled(let number): return "signal \(number)"
      }
    } catch {
      return "\(words[0]): \(error)"
    }
  }
}

extension Watch.Update {
  /// The index or hash passed to handlers.
  fileprivate var position: (variable: String, header: String, value: String) {
    if let hash { return ("CONSUL_HASH", "X-Consul-Hash", hash) }
    return ("CONSUL_INDEX", "X-Consul-Index", String(index))
  }
}

/// The request of an HTTP handler (`http_handler_config`).
struct WatchRequest: Sendable, Equatable {
  static let defaultTimeout = GoDuration.seconds(10)

  var url: String
  var method = "POST"
  var timeout = Self.defaultTimeout
  var headers: [(name: String, value: String)] = []
  var verifiesTLS = true

  static func == (a: WatchRequest, b: WatchRequest) -> Bool {
    a.url == b.url && a.method == b.method && a.timeout == b.timeout && a.verifiesTLS == b.verifiesTLS
      && a.headers.elementsEqual(b.headers, by: ==)
  }

  /// - Parameter value: an object, or a list with one object, as HCL blocks are parsed.
  init(_ value: Dynamic) throws(WatchHandler.Problem) {
    let configuration = value.array?.first ?? value
    guard let members = configuration.object else { throw .wrongMember("http_handler_config") }
    func text(_ name: String) throws(WatchHandler.Problem) -> String {
      switch members[name] ?? .null {
      case .null: return ""
      case .string(let text): return text
      default: throw .wrongMember(name)
      }
    }
    url = try text("path")
    if url.isEmpty { throw .wrongMember("path") }
    if case let given = try text("method"), !given.isEmpty { method = given }
    if case let text = try text("timeout"), !text.isEmpty {
      guard let duration = GoDuration(text), duration > .zero else { throw .wrongMember("timeout") }
      timeout = duration
    }
    switch members["tls_skip_verify"] ?? .null {
    case .null: break
    case .bool(let skips): verifiesTLS = !skips
    default: throw .wrongMember("tls_skip_verify")
    }
    let header = members["header"].map { $0.array?.first ?? $0 } ?? .null
    guard header == .null || header.object != nil else { throw .wrongMember("header") }
    for (name, value) in header.object ?? DynamicObject() {
      for text in value.array ?? [value] {
        guard let text = text.string else { throw .wrongMember("header") }
        headers.append((name, text))
      }
    }
  }

  func send(_ update: Watch.Update) async -> String? {
    var request = OutboundRequest(.init(method), url, trust: verifiesTLS ? .system : .unverified)
    request.headers = [("Content-Type", "application/json"), (update.position.header, update.position.value)] + headers
    // A notification is never repeated, so it must not meet a connection that the handler is just closing.
    request.headers.append(("Connection", "close"))
    request.body = update.json
    request.timeout = timeout
    request.isBodyOptional = true
    request.retry = .never
    request.route.followsRedirects = true
    return switch await OutboundClient.shared.send(request) {
    case .success(let response): response.isSuccess ? nil : "HTTP status \(response.status)"
    case .failure(let failure): "\(Redaction.hidden(inURLs: url)): \(failure)"
    }
  }
}
