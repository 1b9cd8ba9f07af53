#if canImport(Glibc)
  import Glibc
#endif

/// The service manager that waits for the agent to be ready: systemd, for units with `Type=notify` (sd_notify(3)).
enum ServiceManager {
  /// The line that `systemctl status` shows. Every user of the machine can read it, so it quotes no configuration.
  ///
  /// `packaging/systemd/reload` reads the number and the word after it, to learn the outcome of its signal without a token.
  enum Status {
    case running
    case reloading(Int)
    case reloaded(Int)
    case reloadRefused(Int)

    var message: String {
      switch self {
      case .running: "STATUS=Running"
      case .reloading(let number): "STATUS=Reload \(number) in progress"
      case .reloaded(let number): "STATUS=Reload \(number) succeeded"
      case .reloadRefused(let number): "STATUS=Reload \(number) failed; the log says why"
      }
    }
  }

  /// A unit without `Type=notify` has no socket. Its other variables are inherited by every shell that a service starts.
  static var isPresent: Bool {
    Environment["NOTIFY_SOCKET"]?.isEmpty == false || Environment["SYSTEMD_EXEC_PID"] == String(getpid())
  }

  /// How often the agent has to report that it is alive: twice within `WatchdogSec`. Nil without a watchdog.
  static var watchdogInterval: Duration? {
    guard let limit = Environment["WATCHDOG_USEC"].flatMap({ Int64($0) }), limit > 0,
      Environment["WATCHDOG_PID"].map({ $0 == String(getpid()) }) != false
    else { return nil }
    return .microseconds(limit) / 2
  }

  /// Reports a state such as `READY=1`.
  ///
  /// - Parameter socket: a path, or `@name` for an abstract socket; nil if no service manager is waiting.
  /// - Returns: the error, or nil on success or without a socket.
  static func notify(_ state: String, to socket: String? = Environment["NOTIFY_SOCKET"]) -> String? {
    guard let socket, !socket.isEmpty else { return nil }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    var name = Array(socket.utf8)
    if name[0] == UInt8(ascii: "@") { name[0] = 0 }
    guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { return "the name \(socket) is too long" }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
    let length = MemoryLayout.offset(of: \sockaddr_un.sun_path).map { $0 + name.count } ?? 0
    let descriptor = Glibc.socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return String(cString: strerror(errno)) }
    defer { close(descriptor) }
    let message = Array(state.utf8)
    let count = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        sendto(descriptor, message, message.count, Int32(MSG_NOSIGNAL), $0, socklen_t(length))
      }
    }
    return count == message.count ? nil : String(cString: strerror(errno))
  }
}
