package import NIOCore
package import TransportSecurity

/// Where a server listens.
package enum HTTPListenAddress: Sendable, Equatable {
  /// `host` is an IP address.
  case tcp(host: String, port: Int)
  /// Removed before and after use. `mode` is the file's permissions, nil for the umask's default.
  case unix(path: String, mode: UInt32?)
}

/// A listen address and its TLS settings.
package struct HTTPListener: Sendable {
  package var address: HTTPListenAddress
  /// Nil serves plain HTTP. Called per connection, so that renewed certificates take effect.
  package var tls: (@Sendable () -> TLSContext?)?
  /// Timeout of the TLS handshake.
  package var handshakeTimeout = TimeAmount.seconds(5)

  /// Owner of a Unix socket; nil for those of the process.
  package var user: UInt32?
  package var group: UInt32?

  package init(_ address: HTTPListenAddress, tls: (@Sendable () -> TLSContext?)? = nil) {
    self.address = address
    self.tls = tls
  }
}

/// A socket that could not be opened.
package struct HTTPListenError: Error {
  package let address: HTTPListenAddress
  package let isSecure: Bool
  package let cause: any Error
}

/// Per-client limits.
package struct HTTPLimits: Sendable, Equatable {
  /// The maximum bytes of a request head, including the empty line after it.
  package var headSize: Int
  /// The maximum connections per address; 0 for no limit.
  package var connectionsPerClient: Int
  /// The maximum connections per address beyond that limit that wait to show whether their request is essential.
  var surplusConnections = 256

  package init(headSize: Int = 1 << 20, connectionsPerClient: Int = 200) {
    self.headSize = headSize
    self.connectionsPerClient = connectionsPerClient
  }
}
