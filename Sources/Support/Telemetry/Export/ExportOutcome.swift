import Basics
import ProconsulCodec

/// What a collector's answer means for the batch that was sent (OpenTelemetry Protocol Specification, "Failures",
/// "Partial Success" and "Throttling").
package enum ExportOutcome: Sendable, Equatable {
  /// The items that it has rejected nevertheless must not be sent again.
  case accepted(rejected: Int = 0, reason: String = "")
  /// - Parameter delay: the pause that the collector asks for.
  case retryable(reason: String, delay: Duration? = nil)
  case refused(reason: String)

  /// - Parameter now: seconds since 1970, for a `Retry-After` with a date.
  package init(httpStatus status: Int, retryAfter: String?, body: [UInt8], now: Int64) {
    switch status {
    case 200..<300: self.init(response: body)
    case 429, 502, 503, 504:
      self = .retryable(reason: "status \(status)", delay: retryAfter.flatMap { RetryAfter.delay($0, now: now) })
    default: self = .refused(reason: "status \(status)")
    }
  }

  /// - Parameter details: the value of `grpc-status-details-bin`.
  package init(grpcStatus code: Int, message: String, details: String?, response: [UInt8]) {
    let reason = "gRPC status \(code)" + (message.isEmpty ? "" : ": \(message.prefix(200))")
    let delay = details.flatMap(Self.delay)
    switch code {
    case 0: self.init(response: response)
    // CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE and DATA_LOSS
    case 1, 4, 10, 11, 14, 15: self = .retryable(reason: reason, delay: delay)
    // RESOURCE_EXHAUSTED may also mean that this batch is too large.
    case 8 where delay != nil: self = .retryable(reason: reason, delay: delay)
    default: self = .refused(reason: reason)
    }
  }

  /// The responses for spans and metrics have the same fields. Zipkin's is empty.
  private init(response: [UInt8]) {
    let partial = try? ProtobufFields(response).message(1)
    let rejected = Int64(truncatingIfNeeded: (try? partial?.number(1)) ?? 0)
    self = .accepted(rejected: Int(max(rejected, 0)), reason: String(((try? partial?.text(2)) ?? "").prefix(200)))
  }

  /// The `RetryInfo` in a `google.rpc.Status`, whose base 64 may lack its padding.
  private static func delay(details: String) -> Duration? {
    guard let status = Base64.decode(unpadded: details) else { return nil }
    return try? status.withUnsafeBytes { bytes in
      var reader = ProtobufReader(bytes)
      while try reader.next() {
        guard reader.number == 3 else {
          try reader.skip()
          continue
        }
        let detail = try ProtobufFields(reader.slice())
        guard try detail.text(1).hasSuffix("/google.rpc.RetryInfo") else { continue }
        let delay = try detail.message(2)?.message(1) ?? ProtobufFields()
        return try .seconds(UInt32(clamping: delay.number(1))) + .nanoseconds(UInt32(clamping: delay.number(2)))
      }
      return nil
    }
  }
}

/// When a batch is sent again.
package enum ExportRetry {
  /// How long a batch of spans is tried, and the longest pause that a collector may ask for.
  package static let patience = Duration.seconds(300)

  private static let backoff = Backoff(from: .seconds(1), upTo: .seconds(30))

  /// - Parameters:
  ///   - failures: in a row.
  ///   - jitter: from 0 to 1, so that senders do not come back together.
  package static func pause(after failures: Int, requested: Duration?, jitter: Double) -> Duration {
    max(backoff.delay(after: failures) * (0.5 + jitter / 2), min(requested ?? .zero, patience))
  }
}
