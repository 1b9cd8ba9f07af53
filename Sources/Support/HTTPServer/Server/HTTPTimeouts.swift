/// How long clients may take, in seconds; nil for no limit.
package struct HTTPTimeouts: Sendable, Equatable {
  /// For a whole request head: from connecting, or from its first byte on a connection that is used again.
  package var head: UInt64? = 10
  /// For a whole request body.
  package var body: UInt64?
  /// For taking a response, from its first byte. It does not apply to responses without an end.
  package var response: UInt64?
  /// Between a response and the next request.
  package var idle: UInt64?

  package init(head: UInt64? = 10, body: UInt64? = nil, response: UInt64? = nil, idle: UInt64? = nil) {
    self.head = head
    self.body = body
    self.response = response
    self.idle = idle
  }
}
