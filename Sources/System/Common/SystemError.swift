package import SystemPackage

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// A failed system call: `open ca.pem: no such file or directory`.
package struct SystemError: Error, Equatable, CustomStringConvertible {
  package let operation: String
  /// The path or other object that the call operated on. May be empty.
  package let path: String
  package let code: Errno

  package init(_ operation: String, _ path: String = "", code: Errno) {
    self.operation = operation
    self.path = path
    self.code = code
  }

  /// The error of the call that has just failed on this thread.
  static func last(_ operation: String, _ path: String = "") -> SystemError {
    SystemError(operation, path, code: Errno(rawValue: errno))
  }

  package var isMissing: Bool { code == .noSuchFileOrDirectory }
  package var isTooLarge: Bool { code == .fileTooLarge }
  /// The process or the system ran out of resources: the file itself may be fine.
  package var isShortage: Bool {
    [.tooManyOpenFiles, .tooManyOpenFilesInSystem, .noMemory, .noBufferSpace].contains(code)
  }

  /// The system's message, unchanged, such as `No such file or directory`.
  package var message: String { code.description }
  /// The system's message, beginning in lower case.
  package var reason: String { errnoText(code.rawValue) }
  package var description: String { "\(operation)\(path.isEmpty ? "" : " " + path): \(reason)" }
}

/// The system's message for an `errno`, beginning in lower case: `connection refused`.
package func errnoText(_ code: Int32) -> String {
  let sentence = Errno(rawValue: code).description
  return sentence.prefix(1).lowercased() + sentence.dropFirst()
}

/// Makes a system call that returns -1 on failure. Retries the call if a signal interrupts it.
@discardableResult
func systemCall<Result: FixedWidthInteger>(
  _ operation: String, _ path: String = "", _ call: () -> Result
) throws(SystemError) -> Result {
  while true {
    let result = call()
    if result != -1 { return result }
    if errno != EINTR { throw .last(operation, path) }
  }
}
