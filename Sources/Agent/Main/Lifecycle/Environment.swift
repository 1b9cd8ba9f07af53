import ProconsulSystem

/// The process's environment variables.
enum Environment {
  static subscript(name: String) -> String? {
    CurrentProcess.variable(name)
  }

  static var all: [String: String] {
    var variables: [String: String] = [:]
    for entry in CurrentProcess.environment {
      let pair = String(decoding: entry, as: UTF8.self)
      if let equals = pair.utf8.firstIndex(of: UInt8(ascii: "=")) {
        variables[String(pair[..<equals])] = String(pair.utf8[equals...].dropFirst())
      }
    }
    return variables
  }
}
