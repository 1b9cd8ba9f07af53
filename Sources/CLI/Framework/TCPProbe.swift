import NIOCore
import ProconsulSystem
import SystemPackage

/// Whether a TCP port accepts connections.
enum TCPProbe {
  /// Opens a connection and closes it.
  /// - Returns: why the connection failed; nil on success.
  static func connect(to place: HostPort, timeout: Duration) async -> String? {
    await SystemThread.run(name: "probe") { attempt(place, timeout) }
  }

  private static func attempt(_ place: HostPort, _ timeout: Duration) -> String? {
    let addresses: [SocketAddress]
    do { addresses = try SystemResolver.addresses(of: place.host, port: Int(place.port)) } catch {
      return "dial tcp \(place): \(error)"
    }
    var failure = SystemError("connect", code: .timedOut)
    for address in addresses {
      do throws(SystemError) {
        let socket = try Socket(.stream, family: address.protocol)
        defer { socket.close() }
        try socket.connect(to: address, timeout: timeout)
        return nil
      } catch {
        failure = error
      }
    }
    return "dial tcp \(place): connect: \(failure.reason)"
  }
}
