import Basics
import Crypto
import Model
import ProconsulAWS
import ProconsulCA
import ProconsulMeshRules
import ProconsulOutbound

/// Calls AWS Private CA with the server's credentials, and turns its failures into a cause and a remedy.
actor PrivateCAAPI {
  /// How long credentials are used, in nanoseconds. AWS replaces temporary ones at least five minutes before they expire.
  private static let credentialLifetime: UInt64 = 240_000_000_000
  private static let polling = Backoff(from: .milliseconds(100), upTo: .seconds(5))

  private let machine: Machine
  private var credentials: (search: Task<AWSRequestSigner, any Error>, time: UInt64)?

  init(_ machine: Machine) { self.machine = machine }

  /// Repeats an attempt, with growing pauses, until it returns a value.
  ///
  /// - Parameter what: what is waited for.
  static func poll<Value>(
    for what: String, upTo limit: Duration, _ attempt: () async throws -> Value?
  ) async throws -> Value {
    let deadline = ContinuousClock.now + limit
    var attempts = 0
    while true {
      if let value = try await attempt() { return value }
      attempts += 1
      let pause = polling.delay(after: attempts)
      guard ContinuousClock.now + pause < deadline else {
        throw CAProviderError(
          .other, "AWS Private CA did not finish \(what) within \(GoDuration(limit))", remedy: "check the health of AWS"
        )
      }
      try await Task.sleep(for: pause)
    }
  }

  /// Like `call`, but retries while AWS is still working on the result or is unreachable. Giving up would waste a
  /// certificate that has been paid for.
  func result(of action: String, _ body: Dynamic) async throws -> Dynamic {
    try await Self.poll(for: action, upTo: .seconds(45)) { @Sendable in
      do {
        let response = try await self.send(action, body)
        return Self.code(response) == "RequestInProgressException" ? nil : try await self.value(of: response, action)
      } catch let error as CAProviderError where [.unavailable, .throttled].contains(error.kind) {
        return nil
      }
    }
  }

  /// For five minutes, AWS returns the same result for requests with the same token, including those from the next
  /// leader.
  static func idempotencyToken(for purpose: String...) -> Dynamic {
    .string(Hexadecimal.text(SHA256.hash(data: Array(purpose.joined(separator: ",").utf8)).prefix(16)))
  }

  /// A call about a CA goes to the region in its ARN.
  func call(_ action: String, _ body: Dynamic) async throws -> Dynamic {
    try value(of: try await send(action, body), action)
  }

  private func send(_ action: String, _ body: Dynamic) async throws -> OutboundResponse {
    var signer = try await signer()
    if let region = body["CertificateAuthorityArn"]?.string.flatMap(PrivateCAOptions.region) { signer.region = region }
    let url = signer.endpoint(of: "acm-pca")
    let headers = [("Content-Type", "application/x-amz-json-1.1"), ("X-Amz-Target", "ACMPrivateCA.\(action)")]
    var request = signer.request(body.json, to: url, service: "acm-pca", headers: headers, now: WallClock.now())
    request.timeout = .seconds(10)
    if body["IdempotencyToken"] != nil { request.retry = .aws() }
    return try await machine.transport.response(to: request).mapError {
      CAProviderError(
        .unavailable, "cannot reach AWS Private CA at \(url): \($0.reason)",
        remedy: "check the servers' route to that endpoint, and AWS_REGION")
    }.get()
  }

  /// Concurrent callers share one search.
  private func signer() async throws -> AWSRequestSigner {
    let now = MonotonicClock.now()
    let known = credentials.flatMap { now &- $0.time < Self.credentialLifetime ? $0 : nil }
    let current = known ?? (Task { [machine] in try await machine.awsSigner() }, now)
    credentials = current
    do {
      return try await current.search.value
    } catch {
      credentials = nil
      throw error
    }
  }

  /// `ThrottlingException`; AWS may put a namespace in front of it.
  private static func code(_ response: OutboundResponse) -> String {
    guard !response.isSuccess else { return "" }
    return String(response.json["__type"]?.string?.split(separator: "#").last ?? "")
  }

  private func value(of response: OutboundResponse, _ action: String) throws(CAProviderError) -> Dynamic {
    let json = response.json
    if response.isSuccess { return json }
    let code = Self.code(response)
    let message = json["message"]?.string ?? json["Message"]?.string ?? ""
    // The message about a wrong signature goes on to quote the request, with its session token.
    let cause = "AWS Private CA answered \(action) with \(response.status) \(code) \(message.prefix { !$0.isNewline })"
      .excerpt
    if code == "ThrottlingException" || response.status == 429 {
      throw CAProviderError(.throttled, cause, remedy: "lower CSRMaxPerSecond, or have the quota raised")
    }
    if response.status >= 500 { throw CAProviderError(.unavailable, cause, remedy: "check the health of AWS") }
    if response.status == 403 || ["AccessDenied", "Token", "Signature", "Client"].contains(where: code.contains) {
      credentials = nil
      throw CAProviderError(.denied, cause, remedy: "give the servers valid credentials that allow acm-pca:\(action)")
    }
    throw CAProviderError(.other, cause, remedy: "check the CA in AWS, and ExistingARN in the CA configuration")
  }
}
