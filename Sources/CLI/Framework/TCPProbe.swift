import ProconsulDialing
import NIOCore
import NIOPosix
import ProconsulSystem

/// Whether a TCP port accepts connections.
enum TCPProbe {
  /// Opens a connection and closes it.
  /// - Returns: why the connection failed; nil on success.
  static func connect(to place: HostPort, timeout: Duration) async -> String? {
    do {
      try await Connector(on: MultiThreadedEventLoopGroup.singleton.any(), timeout: TimeAmount(timeout))
        .connect(host: place.host, port: Int(place.port)).get().close(promise: nil)
      return nil
    } catch let failure as LookupFailure {
      return "dial tcp: \(failure)"
    } catch {
      return "dial tcp \(place): \(reason(error))"
    }
  }

  private static func reason(_ error: any Error) -> String {
    switch error {
    case let error as NIOConnectionError: error.connectionErrors.last.map { reason($0.error) } ?? "\(error)"
    case let error as IOError: "connect: \(errnoText(error.errnoCode))"
    case ChannelError.connectTimeout: "i/o timeout"
    default: "\(error)"
    }
  }
}
