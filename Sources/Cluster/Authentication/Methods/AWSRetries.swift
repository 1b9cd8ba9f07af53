import Basics
import Model

extension Progress where Value == OutboundResponse {
  /// Sends a request to AWS. Transient failures are retried with exponential back-off.
  ///
  /// - Returns: the last response, whatever its status.
  static func askingAWS(_ request: OutboundRequest, retries: Int, failures: Int = 0) -> Progress {
    .ask(request) { result in
      let isTransient = if case .success(let response) = result { AWSErrorResponse.isTransient(response) } else { true }
      if isTransient, retries > 0 {
        var again = request
        again.delay = GoDuration(Backoff(from: .milliseconds(100), upTo: .seconds(2)).delay(after: failures + 1))
        return askingAWS(again, retries: retries - 1, failures: failures + 1)
      }
      switch result {
      case .success(let response): return .done(response)
      case .failure(let failure): return .failed(.provider(request.failure(failure)))
      }
    }
  }
}

/// An error response of AWS.
struct AWSErrorResponse: CustomStringConvertible {
  /// `AccessDenied`
  let code: String
  let message: String

  /// Throttling may also have status 400, so check the error code.
  private static let transientCodes: Set<String> = [
    "Throttling", "ThrottlingException", "ThrottledException", "RequestThrottled", "RequestThrottledException",
    "RequestLimitExceeded", "TooManyRequestsException", "SlowDown", "PriorRequestNotComplete", "IDPCommunicationError",
  ]

  /// Nil for responses without an error code.
  init?(_ response: OutboundResponse) {
    guard let root = try? XMLElement(xml: response.body) else { return nil }
    // S3 sends the element alone; the other services wrap it.
    guard let error = root.name == "Error" ? root : root.first("Error"), let code = error["Code"]?.text else {
      return nil
    }
    self.code = code
    message = error["Message"]?.text ?? ""
  }

  static func isTransient(_ response: OutboundResponse) -> Bool {
    if response.status >= 500 || response.status == 429 { return true }
    return response.status >= 400 && AWSErrorResponse(response).map { transientCodes.contains($0.code) } ?? false
  }

  var description: String { message.isEmpty ? code : "\(code): \(message)" }

  /// The error text for a failed request.
  static func reason(_ response: OutboundResponse) -> String {
    AWSErrorResponse(response)?.description ?? response.statusText
  }
}
