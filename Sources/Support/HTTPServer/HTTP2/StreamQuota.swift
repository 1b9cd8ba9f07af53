/// Applies the connection limit of a client address to its HTTP/2 requests, over all of its connections.
///
/// A small request costs the server much less than a connection, so `unitsPerConnection` of them count as one. A request
/// costs more units the more memory it holds, up to those of a whole connection.
struct StreamQuota {
  static let unitsPerConnection = 50
  static let bytesPerUnit = 256 << 10
  static let refusal = "Your IP has too many open requests; see limits.http_max_conns_per_client\n"

  /// Nil for a Unix socket, whose clients have no limit.
  let address: String?
  let counts: ClientConnections
  /// Read for each request, so that a reload reaches open connections.
  let limits: @Sendable () -> HTTPLimits

  static func units(requestBytes: Int, responseBytes: Int) -> Int {
    min(1 + requestBytes / bytesPerUnit + responseBytes / bytesPerUnit, unitsPerConnection)
  }

  /// Whether the client may have these further units. If so, they must be released.
  func acquire(_ units: Int, isEssential: Bool) -> Bool {
    guard let address else { return true }
    let limits = limits()
    let allowed = min(max(limits.connectionsPerClient, 0), Int(Int32.max)) * Self.unitsPerConnection
    let margin = isEssential && allowed > 0 ? limits.surplusConnections : 0
    return counts.admit(address, count: units, limit: allowed + margin)
  }

  func release(_ units: Int) {
    if let address, units > 0 { counts.release(address, count: units) }
  }
}
