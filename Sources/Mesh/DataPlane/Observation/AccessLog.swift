import Basics
import Dispatch
import Glibc
import Logging
import Model
import NIOCore
import ProconsulMeshRules
import Synchronization

/// A text with Envoy's variables in it, such as `%REQ(:METHOD)%`.
struct Template {
  private enum Piece {
    case text(String)
    case variable(String, arguments: [String])
  }

  private var pieces: [Piece] = []

  init(_ text: String) {
    var rest = text[...]
    while let match = rest.firstMatch(of: /%([A-Z_]{3,})(?:\(([^)]*)\))?(?::\d+)?%/) {
      if match.range.lowerBound > rest.startIndex { pieces.append(.text(String(rest[..<match.range.lowerBound]))) }
      pieces.append(
        .variable(String(match.1), arguments: String(match.2 ?? "").asciiLowercased.elements(separatedBy: "?")))
      rest = rest[match.range.upperBound...]
    }
    if !rest.isEmpty { pieces.append(.text(String(rest))) }
  }

  var hasVariables: Bool { pieces.contains { if case .variable = $0 { true } else { false } } }

  /// A variable that stands alone keeps its type.
  func value(_ passage: Passage, _ visit: Visit) -> Dynamic {
    let values = pieces.map { piece -> Dynamic in
      switch piece {
      case .text(let text): .string(text)
      case .variable(let name, let arguments):
        Self.number(name, passage).map { .int(Int64($0)) } ?? Self.text(name, arguments, passage, visit).map {
          .string($0)
        } ?? .null
      }
    }
    return values.count == 1 ? values[0] : .string(values.map { $0 == .null ? "-" : $0.string ?? $0.json }.joined())
  }

  private static func number(_ name: String, _ passage: Passage) -> Int? {
    switch name {
    case "BYTES_RECEIVED": passage.bytesReceived
    case "BYTES_SENT": passage.bytesSent
    case "DURATION": Int(passage.milliseconds)
    case "RESPONSE_CODE": passage.status
    default: nil
    }
  }

  private static func text(_ name: String, _ arguments: [String], _ passage: Passage, _ visit: Visit) -> String? {
    switch name {
    case "REQ": return passage.request.flatMap { arguments.compactMap($0.value).first }
    case "RESP": return passage.response.flatMap { arguments.compactMap($0.value).first }
    case "START_TIME":
      return Timestamp(unixNanoseconds: WallClock.nanoseconds - (passage.end - passage.start).nanoseconds).description
    case "PROTOCOL": return passage.request.map { _ in passage.isHTTP2 ? "HTTP/2" : "HTTP/1.1" }
    case "RESPONSE_FLAGS": return passage.failure?.codes.flag ?? "-"
    case "RESPONSE_CODE_DETAILS": return passage.failure?.rawValue ?? "via_upstream"
    case "ROUTE_NAME": return passage.route?.name
    case "UPSTREAM_CLUSTER": return passage.cluster?.settings.name
    case "UPSTREAM_HOST": return passage.instance?.name
    case "DOWNSTREAM_LOCAL_ADDRESS": return visit.ends.local?.text
    case "DOWNSTREAM_REMOTE_ADDRESS": return visit.ends.remote?.text
    case "DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT": return visit.ends.remote?.ipAddress
    case "DOWNSTREAM_PEER_URI_SAN": return visit.caller?.uri
    case "REQUESTED_SERVER_NAME": return visit.arrival.serverName.isEmpty ? nil : visit.arrival.serverName.printable()
    case "TRACE_ID": return passage.trace?.traceID
    default: return nil
    }
  }
}

/// Writes a line for each request and connection, as `AccessLogs` of proxy-defaults says.
final class AccessLog {
  private let line: (Passage, Visit) -> String
  private let file: LogFile

  init(_ settings: AccessLogsConfig, to file: LogFile) {
    self.file = file
    if settings.textFormat.isEmpty {
      let value = Self.compile((try? settings.envoyLogger())?["logFormat"]?["jsonFormat"] ?? .null)
      line = { value($0, $1).json + "\n" }
    } else {
      let template = Template(settings.textFormat + "\n")
      line = { template.value($0, $1).string ?? "" }
    }
  }

  private static func compile(_ format: Dynamic) -> (Passage, Visit) -> Dynamic {
    if let text = format.string { return Template(text).value }
    guard let members = format.object?.map({ ($0.key, compile($0.value)) }) else { return { _, _ in format } }
    return { passage, visit in .object(DynamicObject(members.map { (key: $0, value: $1(passage, visit)) })) }
  }

  func write(_ passage: Passage, _ visit: Visit) { file.append(line(passage, visit)) }
}

/// Takes lines from the event loops and writes them elsewhere. A file is opened for each batch, so it can be rotated at any time.
final class LogFile: Sendable {
  /// Bytes that may wait. Beyond that lines are dropped: a slow disk must not stop requests.
  private static let pendingMax = 8 << 20

  let settings: AccessLogsConfig
  private let logger: Logger
  private let queue = DispatchQueue(label: "access-log")
  private let state = Mutex((pending: [UInt8](), hasDropped: false, wasLosing: false))

  init(_ settings: AccessLogsConfig, _ logger: Logger) { (self.settings, self.logger) = (settings, logger) }

  func append(_ line: String) {
    let isFirst = state.withLock { state in
      defer { if state.pending.count < Self.pendingMax { state.pending += line.utf8 } else { state.hasDropped = true } }
      return state.pending.isEmpty
    }
    if isFirst { queue.asyncAfter(deadline: .now() + .milliseconds(50), execute: writePending) }
  }

  /// Blocks until everything is written.
  func flush() { queue.sync(execute: writePending) }

  @Sendable private func writePending() {
    var (rest, problem) = state.withLock { state in
      defer { (state.pending, state.hasDropped) = ([], false) }
      return (state.pending[...], state.hasDropped ? "they come faster than they can be written" : nil)
    }
    let isFile = settings.type == "file"
    let descriptor =
      isFile
      ? open(settings.path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o640)
      : settings.type == "stderr" ? STDERR_FILENO : STDOUT_FILENO
    while descriptor >= 0, !rest.isEmpty {
      let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
      if count < 0, errno != EINTR { break }
      rest.removeFirst(max(count, 0))
    }
    if !rest.isEmpty { problem = String(cString: strerror(errno)) }
    if isFile, descriptor >= 0 { close(descriptor) }
    let wasLosing = state.withLock { [problem] in exchange(&$0.wasLosing, with: problem != nil) }
    if let problem, !wasLosing { logger.error("lines of the access log are lost", metadata: ["error": "\(problem)"]) }
  }
}
