import ProconsulCodec
package import ProconsulOutbound
import ProconsulXML

extension RetryRule {
  /// For requests to AWS that may safely arrive twice.
  package static func aws(retries: Int = 2) -> RetryRule {
    RetryRule(
      count: retries, longestPause: .seconds(20), repeatsUnanswered: true, isTransient: AWSErrorResponse.isTransient)
  }
}

extension RequestFlow where Value == OutboundResponse {
  /// - Returns: the last response, whatever its status.
  package static func askingAWS(_ request: OutboundRequest, retries: Int = 2, isPatient: Bool = false) -> RequestFlow {
    var request = request
    request.retry = isPatient ? .aws().patient : .aws(retries: retries)
    return asking(request) { .done($0) }
  }
}

/// An error response of AWS.
struct AWSErrorResponse: CustomStringConvertible {
  /// `AccessDenied`
  let code: String
  let message: String

  /// The error codes that are worth a retry. They may come with status 400, or with status 200 from S3.
  private static let transientCodes: Set<String> = [
    "Throttling", "ThrottlingException", "ThrottledException", "RequestThrottled", "RequestThrottledException",
    "RequestLimitExceeded", "TooManyRequestsException", "SlowDown", "PriorRequestNotComplete", "IDPCommunicationError",
    "RequestTimeout", "RequestTimeoutException", "InternalError", "ServiceUnavailable",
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

  @Sendable static func isTransient(_ response: OutboundResponse) -> Bool {
    if response.status >= 500 || response.status == 429 { return true }
    return AWSErrorResponse(response).map { transientCodes.contains($0.code) } ?? false
  }

  var description: String { message.isEmpty ? code : "\(code): \(message)" }

  /// The error text for a failed request.
  static func reason(_ response: OutboundResponse) -> String {
    AWSErrorResponse(response)?.description ?? response.statusText
  }
}
