import ProconsulDialing
import NIOCore
import NIOPosix

/// Whether a TCP port accepts connections.
enum TCPProbe {
  /// Opens a connection and closes it.
  /// - Returns: why the connection failed; nil on success.
  static func connect(to place: HostPort, timeout: Duration) async -> String? {
    do {
      try await Connector(on: MultiThreadedEventLoopGroup.singleton.any(), timeout: TimeAmount(timeout))
        .connect(host: place.host, port: Int(place.port)).get().close(promise: nil)
      return nil
    } catch {
      return "\(error)"
    }
  }
}
