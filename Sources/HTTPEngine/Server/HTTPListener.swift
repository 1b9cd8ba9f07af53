import NIOCore
import NIOSSL

/// Where a server listens.
public enum HTTPListenAddress: Sendable, Equatable {
  /// `host` is an IP address.
  case tcp(host: String, port: Int)
  /// Removed before and after use. `mode` is the file's permissions, nil for what the process's mask leaves.
  case unix(path: String, mode: UInt32?)
}

/// A place to listen with the way to secure it.
public struct HTTPListener: Sendable {
  public var address: HTTPListenAddress
  /// Nil serves plain HTTP. Called per connection, so that renewed certificates take effect.
  public var tls: (@Sendable () -> NIOSSLContext?)?
  /// How long a client may take to shake hands.
  public var handshakeTimeout = TimeAmount.seconds(5)

  /// Owner of a Unix socket; nil for those of the process.
  public var user: UInt32?
  public var group: UInt32?

  public init(_ address: HTTPListenAddress, tls: (@Sendable () -> NIOSSLContext?)? = nil) {
    self.address = address
    self.tls = tls
  }
}

/// A socket that could not be opened.
public struct HTTPListenError: Error {
  public let address: HTTPListenAddress
  public let isSecure: Bool
  public let cause: any Error
}

/// What one client may take.
public struct HTTPLimits: Sendable, Equatable {
  /// Bytes of the head of a request, including the empty line behind it.
  public var headSize: Int
  /// Connections that one address may hold; 0 means any number.
  public var connectionsPerClient: Int
  /// Further connections of that address that may wait at a time to show whether their request is essential.
  var surplusConnections = 256

  public init(headSize: Int = 1 << 20, connectionsPerClient: Int = 200) {
    self.headSize = headSize
    self.connectionsPerClient = connectionsPerClient
  }
}
