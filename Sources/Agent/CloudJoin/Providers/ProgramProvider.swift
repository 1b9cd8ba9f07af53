import Basics
import Model

/// `exec=PROGRAM ARGUMENTS`: a program prints the addresses. The command is split at white space; quotes have no meaning, so that
/// they reach programs that take a query themselves.
struct ProgramProvider: Provider {
  private let command: [String]

  /// The words after `exec=`; nil for other entries.
  static func command(in entry: String) -> [String]? {
    let text = entry.drop(while: \.isWhitespace)
    guard text.hasPrefix("exec") else { return nil }
    let rest = text.dropFirst("exec".count).drop(while: \.isWhitespace)
    return rest.hasPrefix("=") ? rest.dropFirst().split(whereSeparator: \.isWhitespace).map(String.init) : nil
  }

  init(_ command: [String]) throws(DiscoveryError) {
    guard let program = command.first else {
      throw DiscoveryError("exec= names no program: add one that prints the addresses")
    }
    guard !program.contains(where: { "=\"'".contains($0) }), !command.contains(where: { $0.utf8.contains(0) }) else {
      throw DiscoveryError("exec= runs no shell, so it takes no quotes or variables before the program: use a script")
    }
    self.command = command
  }

  /// Any argument may be a secret.
  var redacted: String { "exec=\(command.first ?? "")" + (command.count > 1 ? " hidden" : "") }

  /// The arguments that are named as secrets (`--token X`, `api_key=X`), in case the program repeats them in its errors.
  static func secrets(in command: [String]) -> [Secret] {
    zip(command, command.dropFirst()).compactMap { previous, word in
      if !previous.contains("="), previous.hasPrefix("-"), Redaction.isSecret(name: previous) { return Secret(word) }
      guard let mark = word.firstIndex(of: "="), Redaction.isSecret(name: String(word[..<mark])) else { return nil }
      return Secret(word[mark...].dropFirst().filter { $0 != "\"" })
    }
  }

  func addresses(_ lookup: Lookup) async throws -> [String] {
    let words = String(decoding: try await lookup.output(of: command), as: UTF8.self).split(
      whereSeparator: \.isWhitespace)
    return try words.enumerated().map { index, word in
      if let address = IPAddress(String(word)) { return address.description }
      if let (host, port) = HostAndPort.split(word), port > 0, let address = IPAddress(host) {
        return address.with(port: Int(port))
      }
      throw DiscoveryError(
        "word \(index + 1) of the output is not an IP address: have the program write messages to standard error")
    }
  }
}
