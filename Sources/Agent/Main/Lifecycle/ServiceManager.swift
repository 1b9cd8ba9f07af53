import ProconsulSystem
import SystemPackage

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

  /// Whether a service manager expects notifications. Only the socket shows this: a unit without `Type=notify` has
  /// none, while systemd's other variables are inherited by every shell that a service starts.
  static var isPresent: Bool {
    Environment["NOTIFY_SOCKET"]?.isEmpty == false || Environment["SYSTEMD_EXEC_PID"] == String(CurrentProcess.id)
  }

  /// How often the agent has to report that it is alive: twice within `WatchdogSec`. Nil without a watchdog.
  static var watchdogInterval: Duration? {
    guard let limit = Environment["WATCHDOG_USEC"].flatMap({ Int64($0) }), limit > 0,
      Environment["WATCHDOG_PID"].map({ $0 == String(CurrentProcess.id) }) != false
    else { return nil }
    return .microseconds(limit) / 2
  }

  /// Reports a state such as `READY=1`.
  ///
  /// - Parameter socket: a path, or `@name` for an abstract socket; nil if no service manager is waiting.
  /// - Returns: the error, or nil on success or without a socket.
  static func notify(_ state: String, to socket: String? = Environment["NOTIFY_SOCKET"]) -> String? {
    guard let socket, !socket.isEmpty else { return nil }
    do {
      try Socket.send(Array(state.utf8), toUnixSocket: socket)
      return nil
    } catch {
      return error.code == .fileNameTooLong ? "the name \(socket) is too long" : error.message
    }
  }
}
