#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

package enum Syslog {
  /// The socket of the daemon, if it does not exist. The C library drops lines silently until it does.
  package static var missingSocket: String? {
    #if canImport(Darwin)
      nil
    #else
      FileSystem.exists("/dev/log") ? nil : "/dev/log"
    #endif
  }

  /// Sends a line to syslog. May block.
  ///
  /// - Parameter priority: the facility times eight, plus the severity (RFC 5424, section 6.2.1).
  package static func send(_ line: String, priority: Int32) {
    line.withCString { text in
      withVaList([text]) { vsyslog(priority, "%s", $0) }
    }
  }
}
