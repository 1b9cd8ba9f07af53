import NIOCore

/// The names of hosts(5).
struct HostsFile {
  private var addresses: [String: [SocketAddress]] = [:]

  init(_ text: [UInt8]) {
    for words in wordsOfLines(text, commentMarks: "#") where words.count > 1 {
      guard let address = try? SocketAddress(ipAddress: words[0], port: 0) else { continue }
      for name in words.dropFirst().map(Self.key) where addresses[name]?.contains(address) != true {
        addresses[name, default: []].append(address)
      }
    }
  }

  /// The addresses of all lines that have the name; nil if none has.
  subscript(name: String) -> [SocketAddress]? { addresses[Self.key(name)] }

  /// As with Consul, `db.example.` is `db.example`, but `db.` is a top-level domain.
  private static func key(_ name: String) -> String {
    (name.hasSuffix(".") && name.dropLast().contains(".") ? String(name.dropLast()) : name).lowercased()
  }
}
