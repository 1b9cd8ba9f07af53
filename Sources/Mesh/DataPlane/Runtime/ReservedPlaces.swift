import Glibc

/// Where a proxy must not listen even while nobody else does. A managed proxy outlives its agent: in the agent's place, it would
/// pass the tokens of the agent's clients to a service.
package struct ReservedPlaces: Sendable {
  /// On every address, since clients try all that a name such as `localhost` has.
  private var ports: Set<Int> = []
  private var paths: [String] = []

  /// - Parameter places: port numbers, and paths of Unix sockets or of folders that hold them.
  package init(_ places: [String] = []) {
    for place in places {
      if let port = Int(place) { ports.insert(port) } else { paths.append(place) }
    }
  }

  /// It may block.
  func contains(_ place: Place) -> Bool {
    switch place {
    case .tcp(_, let port): return ports.contains(port)
    case .unix(let path):
      // The system reads a path up to its first null byte.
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
    var first = stat()
    var second = stat()
    guard stat(one, &first) == 0, stat(other, &second) == 0 else { return false }
    return first.st_dev == second.st_dev && first.st_ino == second.st_ino
  }
}
