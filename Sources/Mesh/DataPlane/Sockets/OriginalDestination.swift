import Basics
import NIOCore
import ProconsulSystem

extension Channel {
  /// Where the connection was going before netfilter redirected it; nil if it was not redirected.
  var originalDestination: (address: IPAddress, port: Int)? {
    guard let original = originalAddress, original != localAddress, let port = original.port else { return nil }
    guard let address = original.ipAddress.flatMap({ IPAddress($0) }) else { return nil }
    return (address, port)
  }
}
