import ProconsulSystem

/// The process's environment variables.
enum Environment {
  static subscript(name: String) -> String? {
    CurrentProcess.variable(name)
  }

  static var all: [String: String] { CurrentProcess.variables { String(decoding: $0, as: UTF8.self) } }
}
