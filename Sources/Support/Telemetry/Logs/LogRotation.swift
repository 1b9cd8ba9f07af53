/// When to rotate a log file, and which archived files to delete. Times are in nanoseconds since 1970, sizes in bytes.
package struct LogRotation: Sendable, Equatable {
  /// Maximum file size; 0 for no limit (`log_rotate_bytes`).
  package var sizeLimit: Int
  /// Maximum age of the current file (`log_rotate_duration`).
  package var ageLimit: Int64
  /// Archived files to keep: 0 all, negative none (`log_rotate_max_files`).
  package var keptFiles: Int

  private static let day: Int64 = 86_400_000_000_000

  /// - Parameter ageLimit: 0 means a day.
  package init(sizeLimit: Int = 0, ageLimit: Int64 = 0, keptFiles: Int = 0) {
    self.sizeLimit = sizeLimit
    self.ageLimit = ageLimit > 0 ? ageLimit : Self.day
    self.keptFiles = keptFiles
  }

  func isOver(size: Int, start: Int64, now: Int64) -> Bool {
    (sizeLimit > 0 && size >= sizeLimit) || now &- start >= ageLimit
  }

  /// The archived files to delete.
  ///
  /// - Parameter finished: Oldest first.
  func obsolete(_ finished: [String]) -> [String] {
    if keptFiles == 0 { return [] }
    return Array(finished.dropLast(max(keptFiles, 0)))
  }
}

/// The names of log files: the current one as configured (`consul.log`), archived ones with the time of rotation
/// (`consul-1700000000000000000.log`).
package struct LogFileNames: Equatable {
  package let directory: String
  private let stem: String
  private let suffix: String

  /// - Parameter path: As configured (`log_file`). A path ending with a slash is a directory; names without an extension get
  ///   `.log`.
  package init(_ path: String) {
    let slash = path.lastIndex(of: "/")
    directory = slash.map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
    var name = slash.map { String(path[path.index(after: $0)...]) } ?? path
    if name.isEmpty { name = "consul" }
    let dot = name.lastIndex(of: ".")
    stem = dot.map { String(name[..<$0]) } ?? name
    suffix = dot.map { String(name[$0...]) } ?? ".log"
  }

  private func path(_ name: String) -> String { (directory == "/" ? "" : directory) + "/\(name)" }

  /// The current file.
  package var current: String { path(stem + suffix) }

  /// - Parameter end: the time of rotation.
  func finished(_ end: Int64) -> String { path("\(stem)-\(end)\(suffix)") }

  /// The archived files of this log among `names`, oldest first.
  package func ours(_ names: [String]) -> [String] {
    names.compactMap { name -> (Int64, String)? in
      guard name.hasPrefix(stem + "-"), name.hasSuffix(suffix), name.utf8.count > stem.utf8.count + suffix.utf8.count
      else { return nil }
      let middle = name.dropFirst(stem.count + 1).dropLast(suffix.count)
      return Int64(middle).map { ($0, name) }
    }.sorted { $0.0 < $1.0 }.map(\.1)
  }
}
