import Glibc
import ProconsulFiles

/// Why a file of the data directory could not be read or written.
struct FileError: Error, Equatable, CustomStringConvertible {
  var operation: String
  var path: String
  /// The system's error number.
  var code: Int32

  init(_ operation: String, _ path: String, code: Int32 = errno) {
    self.operation = operation
    self.path = path
    self.code = code
  }

  var description: String { "\(operation) \(path): \(String(cString: strerror(code)))" }

  /// The process or the system ran out of resources: the file itself may be fine.
  var isShortage: Bool { [EMFILE, ENFILE, ENOMEM, ENOBUFS].contains(code) }
}

/// The modification time of a file, since 1970.
struct FileTime: Comparable {
  var seconds: Int
  var nanoseconds: Int

  static func < (a: Self, b: Self) -> Bool { (a.seconds, a.nanoseconds) < (b.seconds, b.nanoseconds) }
}

/// Atomic and durable changes of files: after a power failure, a file has either its old or its new content, and a change that
/// has returned is not undone.
enum AtomicFile {
  /// The maximum file size in bytes: the largest request body that registers something, with every character escaped.
  static let sizeMaximum = 64 << 20
  static let temporarySuffix = ".tmp"

  /// Writes a temporary file, syncs it and renames it to `path`.
  static func write(_ bytes: [UInt8], to path: String) throws(FileError) {
    try changingDirectory(of: path) { () throws(FileError) in try replace(path, by: bytes) }
  }

  /// Runs `change`, and syncs the directory of `path`: until then, a power failure would undo the change.
  private static func changingDirectory(of path: String, _ change: () throws(FileError) -> Void) throws(FileError) {
    // Open the directory first: after the change, nothing may prevent syncing it.
    let directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { throw FileError("open", directory) }
    defer { close(folder) }
    try change()
    guard fsync(folder) == 0 else { throw FileError("fsync", directory) }
  }

  private static func replace(_ path: String, by bytes: [UInt8]) throws(FileError) {
    let temporary = path + temporarySuffix
    let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw FileError("open", temporary) }
    do throws(FileError) {
      defer { close(descriptor) }
      try writeAll(bytes, to: descriptor, path: temporary)
      guard fsync(descriptor) == 0 else { throw FileError("fsync", temporary) }
    } catch {
      unlink(temporary)
      throw error
    }
    guard rename(temporary, path) == 0 else { throw FileError("rename", temporary) }
  }

  private static func writeAll(_ bytes: [UInt8], to descriptor: Int32, path: String) throws(FileError) {
    var written = 0
    while written < bytes.count {
      let count = bytes.withUnsafeBytes { buffer in
        Glibc.write(descriptor, buffer.baseAddress?.advanced(by: written), buffer.count - written)
      }
      if count < 0 {
        if errno == EINTR { continue }
        throw FileError("write", path)
      }
      written += count
    }
  }

  static func read(_ path: String) throws(FileError) -> [UInt8] {
    do {
      return try Files.read(path, limit: sizeMaximum)
    } catch {
      throw FileError(error.operation, path, code: error.code)
    }
  }

  /// Removes a file; does nothing if it does not exist.
  static func remove(_ path: String) throws(FileError) {
    if access(path, F_OK) != 0, errno == ENOENT { return }
    try changingDirectory(of: path) { () throws(FileError) in
      guard unlink(path) == 0 || errno == ENOENT else { throw FileError("remove", path) }
    }
  }

  static func move(_ path: String, to other: String) throws(FileError) {
    guard rename(path, other) == 0 else { throw FileError("rename", path) }
  }

  static func modified(_ path: String) throws(FileError) -> FileTime {
    var status = stat()
    guard stat(path, &status) == 0 else { throw FileError("stat", path) }
    return FileTime(seconds: status.st_mtim.tv_sec, nanoseconds: status.st_mtim.tv_nsec)
  }

  static func makeDirectory(_ path: String) throws(FileError) {
    var prefix = path.hasPrefix("/") ? "/" : ""
    for part in path.split(separator: "/") {
      prefix += (prefix.isEmpty || prefix.hasSuffix("/") ? "" : "/") + part
      guard access(prefix, F_OK) != 0 else { continue }
      try changingDirectory(of: prefix) { () throws(FileError) in
        guard mkdir(prefix, 0o700) == 0 || errno == EEXIST else { throw FileError("mkdir", prefix) }
      }
    }
  }

  /// The sorted names of the regular files in a directory; empty if the directory does not exist.
  ///
  /// - Throws: only if resources ran out, which must not look like an empty directory.
  static func names(in directory: String) throws(FileError) -> [String] {
    guard let stream = opendir(directory) else {
      let error = FileError("open", directory)
      if error.isShortage { throw error }
      return []
    }
    defer { closedir(stream) }
    var names: [String] = []
    while let entry = readdir(stream) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) {
        $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      var status = stat()
      guard stat("\(directory)/\(name)", &status) == 0, status.st_mode & S_IFMT == S_IFREG else { continue }
      names.append(name)
    }
    return names.sorted()
  }
}
