#if canImport(Glibc)
  // `environ` is a mutable global; this process does not change it.
  @preconcurrency import Glibc
#endif

/// The process's environment variables.
enum Environment {
  static subscript(name: String) -> String? {
    getenv(name).map { String(cString: $0) }
  }

  static var all: [String: String] {
    var variables: [String: String] = [:]
    var next = environ
    while let entry = next.pointee {
      let pair = String(cString: entry)
      if let equals = pair.utf8.firstIndex(of: UInt8(ascii: "=")) {
        variables[String(pair[..<equals])] = String(pair.utf8[equals...].dropFirst())
      }
      next += 1
    }
    return variables
  }
}
