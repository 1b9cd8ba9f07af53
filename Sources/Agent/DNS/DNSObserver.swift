/// The kind of a query, for metrics.
package enum DNSQueryKind: Sendable {
  /// A name of the zone.
  case domain
  /// A reverse lookup.
  case reverse
  /// Any other name.
  case recursive
}

/// Receives every answered query, on the event loop that answered it.
package protocol DNSObserver: Sendable {
  func answered(_ kind: DNSQueryKind, type: DNSRecordType, after duration: Duration)
}
