import Basics
import Model
import NIOCore

/// A string with Envoy's command operators in it, such as `%REQ(:METHOD)%`.
struct FormatString {
  private enum Piece {
    case literal(String)
    case command(String, arguments: [String])
  }

  private var pieces: [Piece] = []

  init(_ format: String) {
    var rest = format[...]
    while let match = rest.firstMatch(of: /%([A-Z_]{3,})(?:\(([^)]*)\))?(?::\d+)?%/) {
      let literal = rest[..<match.range.lowerBound]
      if !literal.isEmpty { pieces.append(.literal(String(literal))) }
      let arguments = String(match.2 ?? "").asciiLowercased.elements(separatedBy: "?")
      pieces.append(.command(String(match.1), arguments: arguments))
      rest = rest[match.range.upperBound...]
    }
    if !rest.isEmpty { pieces.append(.literal(String(rest))) }
  }

  var hasOperators: Bool {
    pieces.contains { if case .command = $0 { true } else { false } }
  }

  /// An operator that stands alone keeps its type. Within a string, a missing value becomes `-`.
  ///
  /// - Parameter now: nanoseconds since 1970.
  func evaluate(_ info: StreamInfo, now: Int64) -> Dynamic {
    let values = pieces.map { piece -> Dynamic in
      switch piece {
      case .literal(let literal):
        return .string(literal)
      case .command(let name, let arguments):
        if let number = Self.number(name, info) { return .int(Int64(number)) }
        if let string = Self.string(name, arguments, info, now: now) { return .string(string) }
        return .null
      }
    }
    if values.count == 1 { return values[0] }
    return .string(values.map { $0 == .null ? "-" : $0.string ?? $0.json }.joined())
  }

  private static func number(_ name: String, _ info: StreamInfo) -> Int? {
    switch name {
    case "BYTES_RECEIVED": info.bytesReceived
    case "BYTES_SENT": info.bytesSent
    case "DURATION": Int(info.milliseconds)
    case "RESPONSE_CODE": info.status
    default: nil
    }
  }

  private static func string(_ name: String, _ arguments: [String], _ info: StreamInfo, now: Int64) -> String? {
    let connection = info.connection
    switch name {
    case "REQ": return info.request.flatMap { arguments.compactMap($0.value).first }
    case "RESP": return info.response.flatMap { arguments.compactMap($0.value).first }
    case "START_TIME": return Timestamp(unixNanoseconds: now - info.duration.nanoseconds).description
    case "PROTOCOL": return info.request.map { _ in info.isHTTP2 ? "HTTP/2" : "HTTP/1.1" }
    case "RESPONSE_FLAGS": return info.failure?.codes.flag ?? "-"
    case "RESPONSE_CODE_DETAILS": return info.failure?.rawValue ?? "via_upstream"
    case "ROUTE_NAME": return info.route?.name
    case "UPSTREAM_CLUSTER": return info.cluster?.settings.name
    case "UPSTREAM_HOST": return info.instance?.name
    case "DOWNSTREAM_LOCAL_ADDRESS": return connection.localAddress?.hostAndPort
    case "DOWNSTREAM_REMOTE_ADDRESS": return connection.remoteAddress?.hostAndPort
    case "DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT": return connection.remoteAddress?.ipAddress
    case "DOWNSTREAM_PEER_URI_SAN": return connection.peer?.uri
    case "REQUESTED_SERVER_NAME": return connection.serverName.isEmpty ? nil : connection.serverName.printable()
    case "TRACE_ID": return info.trace?.traceID
    default: return nil
    }
  }
}
