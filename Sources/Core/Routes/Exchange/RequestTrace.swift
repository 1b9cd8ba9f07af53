import Basics
import Model
import ProconsulHTTPServer
import ProconsulTelemetry

/// Logs a request at level debug.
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

  /// Redacts tokens, which must never appear in logs.
  static func withoutSecret(_ url: String) -> String {
    guard let mark = url.firstIndex(of: "?") else { return pathWithoutSecret(url) }
    return pathWithoutSecret(String(url[..<mark])) + "?" + QueryParameters.withoutSecrets(url[mark...].dropFirst())
  }

  /// Clients older than 1.4 put token secrets in paths, and a cloud auto-join address may contain credentials.
  private static func pathWithoutSecret(_ path: String) -> String {
    let isCloudJoin = path.contains("=") || path.uppercased().contains("%3D")
    let prefixes = ["/v1/acl/info/", "/v1/acl/clone/", "/v1/acl/destroy/"] + (isCloudJoin ? ["/v1/agent/join/"] : [])
    return prefixes.first { path.hasPrefix($0) }.map { $0 + "<hidden>" } ?? path
  }

  func finish(_ name: String) {
    let microseconds = Double((MonotonicClock.now() &- start) / 10) / 100
    LogOutput.shared.log(
      .debug, name, "Request finished",
      ["method": method, "url": url, "from": client, "latency": "\(microseconds)µs"])
  }
}
