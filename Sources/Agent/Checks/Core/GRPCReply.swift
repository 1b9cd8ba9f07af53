import Basics
import Model
import NIOCore
import NIOHPACK
import ProconsulGRPC

/// The status reported by a health service (grpc.health.v1, `ServingStatus`).
enum ServingStatus: Sendable, Equatable, CustomStringConvertible {
  case unknown, serving, notServing, serviceUnknown
  case other(UInt64)

  init(_ number: UInt64) {
    switch number {
    case 0: self = .unknown
    case 1: self = .serving
    case 2: self = .notServing
    case 3: self = .serviceUnknown
    default: self = .other(number)
    }
  }

  var description: String {
    switch self {
    case .unknown: "UNKNOWN"
    case .serving: "SERVING"
    case .notServing: "NOT_SERVING"
    case .serviceUnknown: "SERVICE_UNKNOWN"
    case .other(let number): String(number)
    }
  }
}

extension GRPCStatus.Code {
  /// Maps the HTTP status of a response that is not gRPC ("HTTP to gRPC Status Code Mapping").
  init(httpStatus: Int) {
    switch httpStatus {
    case 400: self = .internal
    case 401: self = .unauthenticated
    case 403: self = .permissionDenied
    case 404: self = .unimplemented
    case 429, 502, 503, 504: self = .unavailable
    default: self = .unknown
    }
  }

  /// As the output of a check shows it.
  var name: String {
    switch self {
    case .ok: "OK"
    case .cancelled: "Canceled"
    case .unknown: "Unknown"
    case .invalidArgument: "InvalidArgument"
    case .deadlineExceeded: "DeadlineExceeded"
    case .notFound: "NotFound"
    case .alreadyExists: "AlreadyExists"
    case .permissionDenied: "PermissionDenied"
    case .resourceExhausted: "ResourceExhausted"
    case .failedPrecondition: "FailedPrecondition"
    case .aborted: "Aborted"
    case .outOfRange: "OutOfRange"
    case .unimplemented: "Unimplemented"
    case .internal: "Internal"
    case .unavailable: "Unavailable"
    case .dataLoss: "DataLoss"
    case .unauthenticated: "Unauthenticated"
    }
  }
}

/// The outcome of a call to a health service.
enum GRPCHealthResult: Sendable, Equatable {
  case serving(ServingStatus)
  case failed(code: GRPCStatus.Code, message: String)
}

/// The response to a unary call, as it arrives.
struct GRPCReply: Sendable, Equatable {
  private(set) var httpStatus: Int?
  private var status: GRPCStatus.Code?
  private var statusMessage = ""
  /// The bytes of the data frames.
  var message: [UInt8] = []

  /// Processes headers or trailers.
  mutating func receive(_ fields: HPACKHeaders) {
    if let text = fields.first(name: ":status") { httpStatus = Int(text) }
    if let text = fields.first(name: "grpc-status") {
      status = Int(text).flatMap(GRPCStatus.Code.init(rawValue:)) ?? .unknown
    }
    if let text = fields.first(name: "grpc-message") {
      statusMessage = String(decoding: PercentEncoding.lenientBytes(of: text.utf8), as: UTF8.self)
    }
  }

  /// The only message of the stream; nil if there is none, or more than one.
  private var payload: ArraySlice<UInt8>? {
    var decoder = GRPCMessageDecoder(bytesMax: message.count)
    decoder.append(ByteBuffer(bytes: message))
    guard let first = try? decoder.next(), !decoder.isWithinMessage else { return nil }
    return ArraySlice(first.readableBytesView)
  }

  /// The outcome, once the stream has ended.
  var answer: GRPCHealthResult {
    guard let status else {
      let code = httpStatus ?? 0
      if code == 200 { return .failed(code: .internal, message: "server closed the stream without sending trailers") }
      let message = "unexpected HTTP status code received from server: \(code)"
      return .failed(code: GRPCStatus.Code(httpStatus: code), message: message)
    }
    guard status == .ok else { return .failed(code: status, message: statusMessage) }
    guard let payload, let serving = HealthMessages.status(in: payload) else {
      return .failed(code: .internal, message: "the response is not a HealthCheckResponse")
    }
    return .serving(serving)
  }
}

/// The two messages of the health service in protobuf's wire format.
enum HealthMessages {
  /// `HealthCheckRequest { string service = 1 }`
  static func request(service: String) -> [UInt8] {
    if service.isEmpty { return [] }
    var writer = ProtobufWriter()
    writer.string(1, service)
    return writer.bytes
  }

  /// `HealthCheckResponse { ServingStatus status = 1 }`; unknown fields are skipped. Nil for an invalid message.
  static func status(in message: ArraySlice<UInt8>) -> ServingStatus? {
    (try? ProtobufFields(Array(message)).number(1)).map { ServingStatus($0) }
  }
}
