/// The limit on the size of a request's headers, in KiB: `MaxRequestHeadersKB` and `max_request_headers_kb`.
package enum RequestHeaderLimit {
  package static let maximum = 96

  /// Why a config entry cannot have this limit; nil if it can.
  static func problem(_ limit: UInt32?) -> String? {
    guard let limit, limit > maximum else { return nil }
    return "MaxRequestHeadersKB \(limit) is too large; use at most \(maximum)"
  }
}
