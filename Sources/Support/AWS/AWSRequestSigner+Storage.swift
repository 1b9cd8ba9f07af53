package import Basics
import Crypto
package import ProconsulCodec
package import ProconsulOutbound

/// A request to S3, or to a store with its API.
package struct StorageRequest: Sendable {
  package var method: OutboundRequest.Method
  /// Not encoded; "" for the bucket itself.
  package var key: String
  package var query: [String: String]
  package var headers: [(name: String, value: String)] = []
  package var body: [UInt8] = []
  /// Maximum size of the response in bytes.
  package var answerLimit = 1 << 20

  package init(_ method: OutboundRequest.Method, _ key: String, _ query: [String: String] = [:]) {
    self.method = method
    self.key = key
    self.query = query
  }
}

extension AWSRequestSigner {
  /// Signs the request together with the hash of its body, so the store refuses a body that was damaged on the way.
  ///
  /// - Parameter bucket: its URL; the path is the bucket's name, or empty if the host has that.
  /// - Returns: the response, if it is a success.
  package func perform(_ request: StorageRequest, in bucket: WebAddress, now: Timestamp) -> ProviderFlow<
    OutboundResponse
  > {
    func encoded(_ text: some StringProtocol) -> String { PercentEncoding.encode(text.utf8) }
    let parts = request.key.isEmpty ? [] : request.key.split(separator: "/", omittingEmptySubsequences: false)
    let path = "/" + (bucket.target.split(separator: "/") + parts).map(encoded).joined(separator: "/")
    let query = request.query.sorted { $0.key < $1.key }.map { "\(encoded($0))=\(encoded($1))" }.joined(separator: "&")
    let unsigned = Unsigned(
      method: request.method.rawValue, path: path, query: query, bodyHash: Self.hash(request.body))
    let origin = (bucket.isSecure ? "https://" : "http://") + bucket.authority
    var sent = OutboundRequest(
      request.method, origin + path + (query.isEmpty ? "" : "?" + query), trust: endpoints.trust)
    // A bucket with Object Lock rejects objects and parts that lack `Content-MD5`.
    let digest =
      request.method == .put ? [("Content-MD5", Base64.encode(Array(Insecure.MD5.hash(data: request.body))))] : []
    sent.headers = signed(
      unsigned, [("Host", bucket.authority), ("X-Amz-Content-Sha256", unsigned.bodyHash)],
      more: request.headers + digest,
      service: "s3", region: region, now: now)
    sent.body = request.body
    sent.answerLimit = request.answerLimit
    sent.timeout = .minutes(3)
    return ProviderFlow.askingAWS(sent, isPatient: true).map { (response) throws(ProviderError) in
      guard response.isSuccess else { throw .provider(AWSErrorResponse.reason(response)) }
      return response
    }
  }
}
