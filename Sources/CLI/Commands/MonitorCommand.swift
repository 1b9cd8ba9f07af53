import ConsulClient
import Model

/// `consul monitor`: streams the log of a running agent.
enum MonitorCommand {
  private static let level = Flag.string("log-level", default: "INFO", "Minimum log level.").offering(.logLevels)
  private static let json = Flag.bool("log-json", "Output JSON, one record per line.")

  static var command: Command {
    Command(
      usage: "Usage: consul monitor [options]",
      about: """
        Streams the log of a running agent until interrupted. The log level may be lower than the one configured on the
        agent.
        """,
      clientFlags: ClientFlags.connection,
      flags: [level.any, json.any]
    ) { invocation in
      let client = try invocation.client()
      var request = APIRequest("GET", "/v1/agent/monitor")
      request.add("loglevel", invocation[level])
      if invocation[json] { request.add("logjson", "true") }
      let console = invocation.console
      do {
        return try await Interrupts.cancelling { [request] in
          let stream = try await explaining("Error starting monitor") { try await client.stream(request) }
          for try await piece in stream { console.write(.out, Self.shown(piece)) }
          // A cancelled stream ends like one whose agent has stopped.
          try Task.checkCancellation()
          console.err("The agent closed the log stream. Check whether it is still running.")
          return 1
        }
      } catch is CancellationError {
        return 0
      }
    }
  }

  /// Other versions of the agent may not escape user input. Chunks may end anywhere, so this works on single bytes.
  private static func shown(_ piece: [UInt8]) -> [UInt8] {
    piece.flatMap { byte -> [UInt8] in
      guard byte < 0x20 || byte == 0x7F, byte != 0x0A, byte != 0x09 else { return [byte] }
      return Array(Unicode.Scalar(byte).jsonEscape.utf8)
    }
  }
}
