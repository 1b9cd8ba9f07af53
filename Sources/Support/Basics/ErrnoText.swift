import Glibc

/// The system's message for an `errno`, beginning in lower case: `connection refused`.
package func errnoText(_ code: Int32) -> String {
  guard let message = strerror(code) else { return "errno \(code)" }
  let sentence = String(cString: message)
  return sentence.prefix(1).lowercased() + sentence.dropFirst()
}
