/// One entry of `retry_join`, `retry_join_wan`, `primary_gateways` or `auto_config.server_addresses`.
package enum JoinEntry: Sendable {
  /// `host` or `host:port`.
  case address(String)
  case query(DiscoveryQuery)

  /// No address contains `=`, so an entry that does is a query or invalid. It must not be looked up as a host name, which would
  /// send its secrets to a name server.
  package init(_ text: String) throws(DiscoveryError) {
    self = text.utf8.contains(UInt8(ascii: "=")) ? .query(try DiscoveryQuery(text)) : .address(text)
  }

  /// Whether an entry is meant as a query, valid or not. Address templates may contain `=`, too.
  package static func isQuery(_ text: String) -> Bool {
    ProgramProvider.command(in: text) != nil || text.filter { !$0.isWhitespace }.contains("provider=")
  }

  /// An entry as logs and reports may show it.
  package static func redacted(_ text: String) -> String {
    switch try? JoinEntry(text) {
    case .address(let address): address
    case .query(let query): query.description
    case nil: "hidden"
    }
  }
}
