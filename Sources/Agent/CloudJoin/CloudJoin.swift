/// # Cloud auto-join
///
/// Finds servers by asking a cloud, DNS or a program: the entries `provider=…` and `exec=…` of `retry_join` and its siblings. This
/// module parses them (`JoinEntry`) and knows the requests and responses of each provider. It performs no I/O itself: requests,
/// files, programs and the clock go through a `DiscoveryHost`.

/// Why a query is invalid or has failed. Once it leaves this module, it contains no secret.
package struct DiscoveryError: Error, Equatable, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}

/// One way to find servers, with the settings of one query.
protocol Provider: Sendable {
  /// Each address is `host` or `host:port`.
  func addresses(_ lookup: Lookup) async throws -> [String]
}
