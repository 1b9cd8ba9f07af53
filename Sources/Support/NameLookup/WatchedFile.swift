import ProconsulFiles
import ProconsulSystem

/// A file that is read again when it has changed. One that is missing or unreadable counts as empty.
struct WatchedFile {
  private static let byteMax = 64 << 20

  private let path: String
  /// Of the version that was read; nil if the next call has to read the file in any case.
  private var status: FileStatus?
  private(set) var content: [UInt8] = []

  init(_ path: String) { self.path = path }

  /// - Returns: whether `content` has changed.
  mutating func refresh() -> Bool {
    let current = try? FileSystem.status(of: path)
    if current != nil, current == status { return false }
    var new: [UInt8] = []
    status = nil
    do {
      new = try Files.read(path, limit: Self.byteMax, waitsForPipes: false)
      // The times of files are coarse, so a file that was just written can change again without getting a new one.
      let now = Int64(Platform.realTime().seconds)
      if let current, !(now - 1...now).contains(current.modified.seconds) { status = current }
    } catch {
      if error.isShortage { return false }
    }
    defer { content = new }
    return new != content
  }
}
