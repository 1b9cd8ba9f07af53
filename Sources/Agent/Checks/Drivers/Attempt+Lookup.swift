import Basics
import ProconsulDialing

extension Attempt {
  /// For a run whose time is up: the failure to report if the name in `address` is still being looked up. The run's timer starts
  /// before the lookup's, so the lookup cannot report this itself.
  ///
  /// - Parameter address: a host, with or without a port.
  func lookupTimeout(of address: String) -> NetworkFailure? {
    guard !hasOpened, let host = HostAndPort(address)?.host, HostResolver.isWellFormed(host), IPAddress(host) == nil
    else { return nil }
    return NetworkFailure("dial tcp: \(LookupFailure(host: host, reason: .timeout))")
  }
}
