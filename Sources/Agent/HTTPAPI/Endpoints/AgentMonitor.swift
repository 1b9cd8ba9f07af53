import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulRoutes

/// `/v1/agent/monitor`: streams the log until the client disconnects.
enum AgentMonitor {
  private static let levels = ["trace", "debug", "info", "warn", "err", "error"]

  static func follow(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let wanted = (request.query["loglevel"] ?? "").lowercased()
    let level = wanted.isEmpty ? "info" : wanted
    guard levels.contains(level) else {
      throw .badRequest("Unknown log level \(level.goQuoted); use trace, debug, info, warn or error")
    }
    exchange.beginStream(ResponseHead(.ok, .none), .endless)
    let subscription = api.control.monitor(level: level, json: request.query.has("logjson")) { line in
      exchange.loop.execute { exchange.stream(line + "\n") }
    }
    if exchange.isOpen { exchange.onCancel = { subscription.cancel() } } else { subscription.cancel() }
  }
}
