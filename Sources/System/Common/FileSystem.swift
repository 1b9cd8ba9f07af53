#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Operations on paths. All of them block.
package enum FileSystem {
  package static func status(of path: String, followsLinks: Bool = true) throws(SystemError) -> FileStatus {
    var status = stat()
    try systemCall("stat", path) { followsLinks ? stat(path, &status) : lstat(path, &status) }
    return FileStatus(status)
  }

  /// The kind of file at a path, following symbolic links. Nil if the path does not exist or is not accessible.
  package static func kind(of path: String) -> FileStatus.Kind? { try? status(of: path).kind }

  /// The names in a directory, sorted, without `.` and `..`.
  package static func names(in directory: String) throws(SystemError) -> [String] {
    guard let stream = opendir(directory) else { throw .last("open", directory) }
    defer { closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      // An entry may be shorter than its type, whose `d_name` has 256 bytes on Linux and 1,024 on macOS, so it is never copied.
      guard let start = readdir(stream)?.pointer(to: \.d_name) else { break }
      let name = String(cString: UnsafeRawPointer(start).assumingMemoryBound(to: CChar.self))
      if name != "." && name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw .last("read", directory) }
    return names.sorted()
  }
}

package struct FileStatus: Sendable, Equatable {
  package enum Kind: Sendable { case regular, directory, socket, other }

  package let kind: Kind
  /// The permission bits: the lowest nine bits of the mode.
  package let permissions: UInt32
  /// In bytes.
  package let size: Int64
  package let modified: FileTime
  package let device: UInt64
  package let inode: UInt64

  init(_ status: stat) {
    kind =
      switch status.st_mode & S_IFMT {
      case S_IFREG: .regular
      case S_IFDIR: .directory
      case S_IFSOCK: .socket
      default: .other
      }
    permissions = UInt32(status.st_mode & 0o777)
    size = Int64(status.st_size)
    #if canImport(Darwin)
      let time = status.st_mtimespec
    #else
      let time = status.st_mtim
    #endif
    modified = FileTime(seconds: Int64(time.tv_sec), nanoseconds: Int64(time.tv_nsec))
    device = UInt64(truncatingIfNeeded: status.st_dev)
    inode = UInt64(status.st_ino)
  }
}

/// Since 1970.
package struct FileTime: Sendable, Comparable {
  package let seconds: Int64
  package let nanoseconds: Int64

  package static func < (a: Self, b: Self) -> Bool { (a.seconds, a.nanoseconds) < (b.seconds, b.nanoseconds) }
}
