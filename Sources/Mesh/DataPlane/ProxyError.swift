import Basics
import Glibc

package struct ProxyError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }

  /// The error of the system call that has just failed.
  static func system(_ subject: String) -> ProxyError {
    ProxyError("\(subject): \(errnoText(errno))")
  }
}
