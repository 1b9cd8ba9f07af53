import Basics
import Model
import NIOCore
import ProconsulProxySpec
import ProconsulSystem
import ProconsulTelemetry

/// A string with Envoy's command operators in it, such as `%REQ(:METHOD)%`. `%%` stands for a percent sign.
struct FormatString {
  /// - Parameter now: nanoseconds since 1970.
  private typealias Value = (_ info: StreamInfo, _ now: Int64) -> Dynamic

  private var pieces: [Value] = []
  /// They never have a value.
  private(set) var unknownOperators: [String] = []

  init(_ format: String) {
    var rest = format[...]
    while let match = rest.firstMatch(of: /%%|%([A-Z_]{3,})(?:\(([^)]*)\))?(?::(\d+))?%/) {
      addLiteral(rest[..<match.range.lowerBound] + (match.1 == nil ? "%" : ""))
      if let name = match.1 { addOperator(String(name), String(match.2 ?? ""), maxLength: match.3.flatMap { Int($0) }) }
      rest = rest[match.range.upperBound...]
    }
    addLiteral(String(rest))
  }

  private mutating func addLiteral(_ literal: String) {
    if !literal.isEmpty { pieces.append { _, _ in .string(literal) } }
  }

  private mutating func addOperator(_ name: String, _ argument: String, maxLength: Int?) {
    if let number = Self.number(name) {
      pieces.append { info, _ in number(info).map { .int(Int64($0)) } ?? .null }
    } else if name == "START_TIME" {
      let format = argument.isEmpty ? "%Y-%m-%dT%H:%M:%S.%3fZ" : argument
      let time = TimeFormat(format)
      pieces.append { info, now in .string(time.text(unixNanoseconds: now - info.duration.nanoseconds)) }
    } else if let string = Self.string(name, argument) {
      pieces.append { info, _ in
        guard let text = string(info) else { return .null }
        guard let maxLength else { return .string(text) }
        return .string(String(wire: text.wireBytes.prefix(maxLength)))
      }
    } else {
      unknownOperators.append(name)
      pieces.append { _, _ in .null }
    }
  }

  /// For a log. An operator that stands alone keeps its type. Within a string, a missing value becomes `-`.
  ///
  /// - Parameter now: nanoseconds since 1970.
  func evaluate(_ info: StreamInfo, now: Int64) -> Dynamic {
    pieces.count == 1 ? pieces[0](info, now) : .string(text(info, now: now, missing: "-"))
  }

  func text(_ info: StreamInfo, now: Int64, missing: String) -> String {
    var text = ""
    for piece in pieces {
      let value = piece(info, now)
      text += value == .null ? missing : value.string ?? value.json
    }
    return text
  }

  private static func number(_ name: String) -> ((StreamInfo) -> Int?)? {
    switch name {
    case "BYTES_RECEIVED": return { $0.bytesReceived }
    case "BYTES_SENT": return { $0.bytesSent }
    case "DURATION": return { Int($0.milliseconds) }
    case "RESPONSE_CODE": return { $0.status }
    case "DOWNSTREAM_LOCAL_PORT", "DOWNSTREAM_DIRECT_LOCAL_PORT": return { $0.connection.localAddress?.port }
    case "DOWNSTREAM_REMOTE_PORT", "DOWNSTREAM_DIRECT_REMOTE_PORT": return { $0.connection.remoteAddress?.port }
    case "UPSTREAM_REMOTE_PORT": return { $0.instance?.endpoint.port }
    default: return nil
    }
  }

  private static func string(_ name: String, _ argument: String) -> ((StreamInfo) -> String?)? {
    let headers = argument.asciiLowercased.elements(separatedBy: "?")
    switch name {
    case "REQ", "REQUEST_HEADER": return { $0.request.flatMap { headers.compactMap($0.value).first } }
    case "RESP", "RESPONSE_HEADER": return { $0.response.flatMap { headers.compactMap($0.value).first } }
    case "PROTOCOL": return { $0.request == nil ? nil : $0.isHTTP2 ? "HTTP/2" : "HTTP/1.1" }
    case "RESPONSE_FLAGS": return { $0.failure?.codes.flag ?? "-" }
    case "RESPONSE_CODE_DETAILS": return { $0.failure?.rawValue ?? "via_upstream" }
    case "ROUTE_NAME": return { $0.route?.name }
    case "UPSTREAM_CLUSTER": return { $0.cluster?.settings.name }
    case "UPSTREAM_HOST", "UPSTREAM_REMOTE_ADDRESS": return { $0.instance?.name }
    case "UPSTREAM_REMOTE_ADDRESS_WITHOUT_PORT": return { $0.instance?.endpoint.address }
    case "DOWNSTREAM_LOCAL_ADDRESS", "DOWNSTREAM_DIRECT_LOCAL_ADDRESS":
      return { $0.connection.localAddress?.hostAndPort }
    case "DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT", "DOWNSTREAM_DIRECT_LOCAL_ADDRESS_WITHOUT_PORT":
      return { $0.connection.localAddress?.ipAddress }
    case "DOWNSTREAM_REMOTE_ADDRESS", "DOWNSTREAM_DIRECT_REMOTE_ADDRESS": return { $0.connection.sourceAddress }
    case "DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT", "DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT":
      return { $0.connection.sourceIP?.description }
    case "DOWNSTREAM_PEER_URI_SAN": return { $0.connection.peer?.uri }
    case "REQUESTED_SERVER_NAME":
      return { $0.connection.serverName.isEmpty ? nil : $0.connection.serverName.printable() }
    case "TRACE_ID": return { $0.trace?.traceID }
    case "HOSTNAME": return { _ in hostName }
    default: return nil
    }
  }

  private static let hostName = HostMachine.name ?? ""
}
