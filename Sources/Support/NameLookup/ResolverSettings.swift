import NIOCore
import ProconsulDialing

/// What resolv.conf(5) says, with the defaults and limits of that page. Whatever cannot be understood is ignored.
struct ResolverSettings: Equatable {
  /// IP addresses, possibly with a zone. Never empty.
  private(set) var servers: [String] = []
  private(set) var searchDomains: [String] = []
  /// `ndots`: a name with so many dots is tried as it is first.
  private(set) var dotsMin = 1
  /// For one question to one server.
  private(set) var timeoutSeconds = 5
  /// How often each server is asked.
  private(set) var attempts = 2
  private(set) var rotates = false
  private(set) var usesTCP = false
  private(set) var usesEDNS = false

  /// - Parameters:
  ///   - machine: the machine's host name, whose domain is searched by default.
  ///   - variable: reads the environment.
  init(_ text: [UInt8], machine: String = "", variable: (String) -> String? = { _ in nil }) {
    var domains = machine.split(separator: ".", maxSplits: 1).dropFirst().map(String.init)
    for words in wordsOfLines(text, commentMarks: "#;") {
      let values = Array(words.dropFirst())
      guard let value = values.first else { continue }
      switch words[0] {
      case "nameserver" where servers.count < 3 && (try? SocketAddress(ipAddress: value, port: 0)) != nil:
        servers.append(value)
      case "domain": domains = [value]
      case "search": domains = values
      case "options": for option in values { apply(option) }
      default: break
      }
    }
    func words(of name: String) -> [String]? { variable(name)?.split(whereSeparator: \.isWhitespace).map(String.init) }
    for option in words(of: "RES_OPTIONS") ?? [] { apply(option) }
    searchDomains = (words(of: "LOCALDOMAIN") ?? domains).filter(HostResolver.isWellFormed)
    if servers.isEmpty { servers = ["127.0.0.1"] }
  }

  private mutating func apply(_ option: String) {
    let parts = option.split(separator: ":", maxSplits: 1)
    switch (parts.first, parts.last.flatMap { Int($0) }) {
    case ("ndots", let number?): dotsMin = min(max(number, 0), 15)
    case ("timeout", let number?): timeoutSeconds = min(max(number, 1), 30)
    case ("attempts", let number?): attempts = min(max(number, 1), 5)
    case ("rotate", _): rotates = true
    case ("use-vc", _): usesTCP = true
    case ("edns0", _): usesEDNS = true
    default: break
    }
  }

  /// The names to ask for, in order. Empty if the host's name is malformed.
  func candidates(for host: String) -> [String] {
    guard HostResolver.isWellFormed(host) else { return [] }
    if host.hasSuffix(".") { return [host] }
    let completed = searchDomains.map { "\(host).\($0)" }.filter(HostResolver.isWellFormed)
    return host.utf8.count { $0 == UInt8(ascii: ".") } >= dotsMin ? [host] + completed : completed + [host]
  }
}

/// The words of each line of a configuration file, up to its comment.
func wordsOfLines(_ text: [UInt8], commentMarks: String) -> [[String]] {
  let marks = Array(commentMarks.utf8)
  return text.split(separator: UInt8(ascii: "\n")).map { line in
    line.prefix { !marks.contains($0) }.split { $0 <= UInt8(ascii: " ") }.map { String(decoding: $0, as: UTF8.self) }
  }
}
