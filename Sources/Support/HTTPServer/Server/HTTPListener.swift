import NIOCore
import NIOSSL

/// Where a server listens.
package enum HTTPListenAddress: Sendable, Equatable {
  /// `host` is an IP address.
  case tcp(host: String, port: Int)
  /// Removed before and after use. `mode` is the file's permissions, nil for what the process's mask leaves.
  case unix(path: String, mode: UInt32?)
}

/// A place to listen with the way to secure it.
package struct HTTPListener: Sendable {
  package var address: HTTPListenAddress
  /// Nil serves plain HTTP. Called per connection, so that renewed certificates take effect.
  package var tls: (@Sendable () -> NIOSSLContext?)?
  /// How long a client may take to shake hands.
  package var handshakeTimeout = TimeAmount.seconds(5)

  /// Owner of a Unix socket; nil for those of the process.
  package var user: UInt32?
  package var group: UInt32?

  package init(_ address: HTTPListenAddress, tls: (@Sendable () -> NIOSSLContext?)? = nil) {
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

/// What one client may take.
package struct HTTPLimits: Sendable, Equatable {
  /// Bytes of the head of a request, including the empty line behind it.
  package var headSize: Int
  /// Connections that one address may hold; 0 means any number.
  package var connectionsPerClient: Int
  /// Further connections of that address that may wait at a time to show whether their request is essential.
  var surplusConnections = 256

  package init(headSize: Int = 1 << 20, connectionsPerClient: Int = 200) {
    self.headSize = headSize
    self.connectionsPerClient = connectionsPerClient
  }
}
