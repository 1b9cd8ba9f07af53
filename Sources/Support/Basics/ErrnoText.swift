/// The system's message for an `errno`, beginning in lower case: `connection refused`.
package func errnoText(_ code: Int32) -> String {
  guard let sentence = Platform.message(forErrno: code) else { return "errno \(code)" }
  return sentence.prefix(1).lowercased() + sentence.dropFirst()
}
