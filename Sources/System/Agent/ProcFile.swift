/// Files that Linux generates on reading (proc(5)).
enum ProcFile {
  /// False on other systems, and in a container or chroot without /proc.
  static let isAvailable = SystemInterface.isLinux && FileSystem.kind(of: "/proc/self") == .directory

  /// The file's text; "" if it cannot be read, or the interface is not that of Linux.
  static func text(_ path: String) -> String {
    String(decoding: SystemInterface.isLinux ? bytes(path) : [], as: UTF8.self)
  }

  static func bytes(_ path: String) -> [UInt8] {
    guard let file = try? OpenFile(path, .read) else { return [] }
    var content: [UInt8] = []
    withUnsafeTemporaryAllocation(byteCount: 16 << 10, alignment: 1) { buffer in
      while let count = try? file.read(into: buffer), count > 0 { content += buffer[..<count] }
    }
    return content
  }

  /// The sizes in a file of lines such as `MemTotal:  1024 kB`, in bytes.
  static func sizes(_ path: String) -> [String: Double] {
    var sizes: [String: Double] = [:]
    for line in text(path).split(separator: "\n") {
      let words = line.split(whereSeparator: { $0 == " " || $0 == ":" || $0 == "\t" })
      if words.count > 2, words[2] == "kB", let size = Double(words[1]) { sizes[String(words[0])] = size * 1024 }
    }
    return sizes
  }

  /// The fields of `/proc/PID/stat` after the name of the program, which is in parentheses and may contain anything.
  static func statusFields(ofProcess id: String) -> [Substring] {
    let line = text("/proc/\(id)/stat").utf8
    return line.lastIndex(of: UInt8(ascii: ")")).map { Substring(line[$0...].dropFirst()).split(separator: " ") } ?? []
  }
}
