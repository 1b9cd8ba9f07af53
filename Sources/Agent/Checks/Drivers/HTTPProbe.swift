import Basics
import Model
import NIOCore
import NIOHTTP1
import ProconsulOutbound

/// Sends an HTTP request. The status code of the response determines the status.
struct HTTPProbe: Probe {
  static let redirectMax = 10
  static let userAgent = "Consul Health Check"

  /// As configured.
  let url: String
  let parsedURL: Result<WebAddress, NetworkFailure>
  /// Upper case or as configured.
  let method: String
  let headers: [String: [String]]
  let body: String
  let followsRedirects: Bool
  let tls: TLSOptions
  let timeout: GoDuration
  let outputLimit: Int
  let dialer: Dialer
  var expected = ExpectedResponse()

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let exchange = HTTPExchange(dialer: dialer, attempt: attempt, outputLimit: outputLimit, expectedText: expected.text)
    attempt.limit {
      if let reply = exchange.progress.current { return evaluate(reply) }
      if let host = try? parsedURL.get().hostPort.host, let lookup = attempt.lookupTimeout(of: host) {
        return failure(lookup.text, url)
      }
      return failure("context deadline exceeded (Client.Timeout exceeded while awaiting headers)", url)
    }
    do {
      try send(Request(method: method, url: try parsedURL.get(), body: body), text: url, hop: 0, exchange)
    } catch {
      attempt.finish(failure(error.text, url))
    }
    return attempt
  }

  /// The request of one hop.
  private struct Request {
    var method: String
    var url: WebAddress
    var body: String
    /// Whether the configured `Host` is sent; otherwise the host of the URL.
    var keepsHost = true
    /// Whether the configured `Authorization` and `Cookie` are sent.
    var keepsCredentials = true
    /// The host that they were configured for; nil until a redirect.
    var firstHost: String?
    var referrer: String?
  }

  private func send(_ request: Request, text: String, hop: Int, _ exchange: HTTPExchange) throws(NetworkFailure) {
    let httpRequest = HTTPRequest(
      method: request.method, target: request.url.requestTarget, headers: try fields(request),
      body: Array(request.body.utf8))
    exchange.perform(httpRequest, .tcp(try request.url.hostPort), tls: request.url.isSecure ? tls : nil) { result in
      let reply: HTTPReply
      switch result {
      case .failure(let error): return exchange.attempt.finish(failure(error.text, text))
      case .success(let success): reply = success
      }
      guard followsRedirects, let next = redirect(request, reply) else {
        return exchange.attempt.finish(evaluate(reply))
      }
      guard hop + 1 < Self.redirectMax else {
        return exchange.attempt.finish(failure("stopped after \(Self.redirectMax) redirects", next.location))
      }
      do {
        let request = try next.request.get()
        exchange.progress.begin(nil)
        try send(request, text: next.location, hop: hop + 1, exchange)
      } catch {
        exchange.attempt.finish(failure((error as? NetworkFailure)?.text ?? "\(error)", next.location))
      }
    }
  }

  private func evaluate(_ reply: HTTPReply) -> ProbeResult {
    let (status, reason) = expected.judge(code: reply.status, hasText: reply.search.isFound)
    let head = reply.statusText + (reason.map { " (\($0))" } ?? "")
    return ProbeResult(
      status: status, output: "HTTP \(method) \(Redaction.hidden(inURLs: url)): \(head) Output: \(reply.body.text)")
  }

  private func failure(_ reason: String, _ url: String) -> ProbeResult {
    let text = "\(method.prefix(1).uppercased())\(method.dropFirst().lowercased()) \"\(url)\": \(reason)"
    return .critical(Redaction.hidden(inURLs: text))
  }

  /// The target of a redirect and the request to send there (RFC 9110, section 15.4); nil if the response is no redirect.
  private func redirect(_ request: Request, _ reply: HTTPReply) -> (
    location: String, request: Result<Request, NetworkFailure>
  )? {
    guard [301, 302, 303, 307, 308].contains(reply.status), let location = reply.location,
      !location.isEmpty
    else { return nil }
    do throws(NetworkFailure) {
      var next = request
      guard let (address, isAbsolute) = request.url.following(location) else {
        throw NetworkFailure("unsupported protocol scheme, or no host, in the redirect")
      }
      next.url = try WebAddress(ofCheck: address.text)
      if reply.status < 307 {
        if request.method != "HEAD" { next.method = "GET" }
        next.body = ""
      }
      let (first, host) = (request.firstHost ?? request.url.host.lowercased(), next.url.host.lowercased())
      next.firstHost = first
      next.keepsHost = request.keepsHost && !isAbsolute
      // The rule that Go documents for its client: the same domain, or one below it.
      let isBelow = host.hasSuffix(".\(first)") && !host.contains(":")
      next.keepsCredentials = request.keepsCredentials && (host == first || isBelow)
      let referrer = "\(request.url.scheme)://\(request.url.hostField)\(request.url.requestTarget)"
      next.referrer = request.url.isSecure && !next.url.isSecure ? nil : referrer
      return (location, .success(next))
    } catch {
      return (location, .failure(error))
    }
  }

  private func fields(_ request: Request) throws(NetworkFailure) -> HTTPHeaders {
    guard !request.method.isEmpty, request.method.utf8.allSatisfy(isTokenByte) else {
      throw NetworkFailure("net/http: invalid method \"\(request.method)\"")
    }
    var fields = HTTPHeaders()
    var host = request.url.hostField
    for (name, values) in headers.sorted(by: { $0.key < $1.key }) {
      guard !name.isEmpty, name.utf8.allSatisfy(isTokenByte) else {
        throw NetworkFailure("net/http: invalid header field name \"\(name)\"")
      }
      guard values.allSatisfy({ $0.utf8.allSatisfy { $0 == 9 || ($0 >= 0x20 && $0 != 0x7f) } }) else {
        throw NetworkFailure("net/http: invalid header field value for \"\(name)\"")
      }
      switch name.lowercased() {
      case "host": if request.keepsHost, let first = values.first, !first.isEmpty { host = first }
      case "content-length", "transfer-encoding": continue
      case "user-agent" where values.first == "", "accept" where values.first == "": continue
      case "authorization" where !request.keepsCredentials, "cookie" where !request.keepsCredentials: continue
      default: for value in values { fields.add(name: name, value: value) }
      }
    }
    func setDefault(_ name: String, _ value: String) {
      if !fields.contains(name: name) { fields.add(name: name, value: value) }
    }
    setDefault("User-Agent", Self.userAgent)
    setDefault("Accept", "text/plain, text/*, */*")
    // A part of a compressed body cannot be decompressed.
    if headers.isEmpty || !fields.contains(name: "Range") { setDefault("Accept-Encoding", "gzip") }
    if let credentials = request.url.credentials { setDefault("Authorization", "Basic \(Base64.encode(credentials))") }
    if let referrer = request.referrer { setDefault("Referer", referrer) }
    fields.add(name: "Host", value: host)
    if headers.isEmpty || !fields[canonicalForm: "Connection"].contains("close") {
      fields.add(name: "Connection", value: "close")
    }
    if !request.body.isEmpty || ["POST", "PUT", "PATCH"].contains(request.method) {
      fields.add(name: "Content-Length", value: String(request.body.utf8.count))
    }
    return fields
  }
}

/// Whether a byte is allowed in a method or field name (RFC 9110, section 5.6.2).
private func isTokenByte(_ byte: UInt8) -> Bool { byte.isASCIIAlphanumeric || "!#$%&'*+-.^_`|~".utf8.contains(byte) }
