/// How a request or a connection has ended, as far as outlier detection tells ends apart.
enum Outcome {
  case success
  /// A 5xx response that is not a gateway failure.
  case serverError
  /// 502, 503 or 504, or no response at all.
  case gatewayFailure

  init(status: Int) {
    switch status {
    case ..<500: self = .success
    case 502...504: self = .gatewayFailure
    default: self = .serverError
    }
  }
}
