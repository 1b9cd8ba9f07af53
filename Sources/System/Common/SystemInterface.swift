#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Selects the system calls that this process uses where Linux has better ones than POSIX.
package enum SystemInterface: String, Sendable {
  case linux
  /// Uses only calls that POSIX and the BSDs also have. On Linux, `PROCONSUL_SYSTEM=posix` selects it for testing.
  case posix
  /// Like `posix`, but with Darwin's own calls for syncing files and for process and machine statistics.
  case darwin

  #if canImport(Darwin)
    package static let current = SystemInterface.darwin
  #else
    package static let current: SystemInterface =
      getenv("PROCONSUL_SYSTEM").map { String(cString: $0) } == "posix" ? .posix : .linux
  #endif

  package static var isLinux: Bool { current == .linux }

  /// The name of the operating system, as Go spells it.
  package static var operatingSystem: String { current == .darwin ? "darwin" : "linux" }

  /// Whether systemd manages this host: only then does this directory exist (sd_booted(3)).
  package static var hasSystemd: Bool { isLinux && access("/run/systemd/system", F_OK) == 0 }
}
