import Glibc
import Synchronization

/// Loopback addresses that no other test uses, in this process or in another one on the machine.
///
/// Each process reserves one of the networks 127.200.0.0/16 to 127.249.0.0/16, and never hands out an address twice. So all ports of
/// such an address are free, and a test can also take one to find nobody there.
package enum Loopback {
  package static func address() -> String {
    let number = addressCount.add(1, ordering: .relaxed).oldValue
    precondition(number < 256 * 254, "The tests have used all addresses of their network.")
    return "127.\(200 + slot).\(number / 254).\(number % 254 + 1)"
  }

  package static func addresses(_ count: Int) -> [String] { (0..<count).map { _ in address() } }

  /// A port for a test that has to listen on all addresses. It is below those that Linux gives to outgoing connections.
  package static func port() -> Int {
    22_000 + slot * 100 + portCount.add(1, ordering: .relaxed).oldValue % 100
  }

  private static let addressCount = Atomic(0)
  private static let portCount = Atomic(0)
  private static let slotCount = 50

  /// The search begins at a slot that depends on the process, because a run that crashed may have left agents behind in its network.
  private static let slot: Int = {
    let candidates = (0..<slotCount).map { (Int(getpid()) + $0) % slotCount }
    guard let slot = candidates.first(where: reserve) else {
      preconditionFailure("No loopback network can be reserved: \(String(cString: strerror(errno)))")
    }
    return slot
  }()

  /// Binds an abstract socket and leaves it open. As unix(7) says, its name belongs to the network namespace, as the addresses do,
  /// has no permissions, and disappears with the process.
  private static func reserve(_ slot: Int) -> Bool {
    let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "\0proconsul-test-network-\(slot)".utf8) }
    let isBound = withUnsafePointer(to: address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0
      }
    }
    if !isBound { close(descriptor) }
    return isBound
  }
}
