import Basics
import HTTPEngine
import Telemetry

/// What the log tells of a request, at level debug.
final class RequestTrace {
  private let method: String
  private let url: String
  private let client: String
  private let start: UInt64

  init(_ request: IncomingRequest) {
    method = request.method.name
    url = Self.withoutSecret(request.target)
    client = request.client.description
    start = MonotonicClock.now()
  }

  /// Tokens must not be read off logs.
  static func withoutSecret(_ url: String) -> String {
    guard let mark = url.firstIndex(of: "?") else { return url }
    return url[...mark] + QueryParameters.withoutSecrets(url[url.index(after: mark)...])
  }

  func finish(_ name: String) {
    let microseconds = Double((MonotonicClock.now() &- start) / 10) / 100
    LogOutput.shared.log(
      .debug, name, "Request finished",
      ["method": method, "url": url, "from": client, "latency": "\(microseconds)µs"])
  }
}
