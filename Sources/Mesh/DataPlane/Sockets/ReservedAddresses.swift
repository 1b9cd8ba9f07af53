import ProconsulSystem

/// Addresses on which a proxy must not listen, even while they are free. A managed proxy outlives its agent, and on the agent's
/// address it would forward the ACL tokens of the agent's clients to a service.
package struct ReservedAddresses: Sendable {
  /// Reserved on every IP address, because clients try all the addresses of a name such as `localhost`.
  private var ports: Set<Int> = []
  private var paths: [String] = []

  /// - Parameter entries: port numbers, and paths of Unix sockets or of folders that hold them.
  package init(_ entries: [String] = []) {
    for entry in entries {
      if let port = Int(entry) { ports.insert(port) } else { paths.append(entry) }
    }
  }

  /// May block.
  func contains(_ address: ListenAddress) -> Bool {
    switch address {
    case .tcp(_, let port): return ports.contains(port)
    case .unix(let path):
      // The kernel reads a path up to its first null byte.
      let wanted = Entry(String(decoding: path.utf8.prefix { $0 != 0 }, as: UTF8.self))
      return paths.contains { reserved in
        let entry = Entry(reserved)
        return Self.isSameFile(wanted.folder, reserved)
          || (entry.name == wanted.name && Self.isSameFile(wanted.folder, entry.folder))
      }
    }
  }

  private struct Entry {
    let folder: String
    let name: [UInt8]

    init(_ path: String) {
      let bytes = Array(path.utf8)
      let start = bytes.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
      folder = String(decoding: bytes[..<start], as: UTF8.self) + "."
      name = Array(bytes[start...])
    }
  }

  /// Links and `..` give one folder many paths.
  private static func isSameFile(_ one: String, _ other: String) -> Bool {
    guard let first = try? FileSystem.status(of: one), let second = try? FileSystem.status(of: other) else {
      return false
    }
    return first.device == second.device && first.inode == second.inode
  }
}
