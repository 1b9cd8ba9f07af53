#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

extension FileSystem {
  package struct Access: OptionSet, Sendable {
    package let rawValue: Int32

    package init(rawValue: Int32) { self.rawValue = rawValue }

    package static let read = Access(rawValue: R_OK)
    package static let write = Access(rawValue: W_OK)
    package static let execute = Access(rawValue: X_OK)
  }

  /// - Throws: unless the path exists and this process has the wanted access to it.
  package static func require(_ wanted: Access, to path: String) throws(SystemError) {
    try systemCall("access", path) { access(path, wanted.rawValue | F_OK) }
  }

  package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
  package static func isExecutable(_ path: String) -> Bool { access(path, X_OK) == 0 }

  /// Returns the absolute path, with symbolic links resolved.
  package static func resolve(_ path: String) throws(SystemError) -> String {
    guard let real = realpath(path, nil) else { throw .last("resolve", path) }
    defer { free(real) }
    return String(cString: real)
  }

  /// The directory that holds a path.
  package static func parent(of path: String) -> String {
    path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
  }

  package static func makeDirectory(_ path: String, permissions: UInt32) throws(SystemError) {
    try systemCall("mkdir", path) { mkdir(path, mode_t(permissions)) }
  }

  /// Creates a directory, unless the path already exists.
  package static func ensureDirectory(_ path: String, permissions: UInt32) throws(SystemError) {
    guard mkdir(path, mode_t(permissions)) == 0 || errno == EEXIST else { throw .last("mkdir", path) }
  }

  /// Replaces `target` if it exists.
  package static func move(_ path: String, to target: String) throws(SystemError) {
    try systemCall("rename", path) { rename(path, target) }
  }

  package static func makeHardLink(to path: String, at target: String) throws(SystemError) {
    try systemCall("link", target) { link(path, target) }
  }

  /// Does nothing if there is no such file.
  package static func removeFile(_ path: String) throws(SystemError) {
    guard unlink(path) == 0 || errno == ENOENT else { throw .last("remove", path) }
  }

  /// Removes a file or an empty directory; does nothing if there is none.
  package static func removeItem(_ path: String) throws(SystemError) {
    guard remove(path) == 0 || errno == ENOENT else { throw .last("remove", path) }
  }

  package static func setPermissions(of path: String, to permissions: UInt32) throws(SystemError) {
    try systemCall("chmod", path) { chmod(path, mode_t(truncatingIfNeeded: permissions)) }
  }

  /// Changes the owner of a path. A nil user or group is left unchanged.
  package static func setOwner(of path: String, user: UInt32?, group: UInt32?) throws(SystemError) {
    try systemCall("chown", path) { chown(path, user ?? .max, group ?? .max) }
  }

  /// Makes changes to a directory durable. Until then, a power failure may undo the creation, renaming and removal of
  /// its entries.
  package static func synchronizeDirectory(_ path: String) throws(SystemError) {
    try OpenFile(path, .directory).synchronize()
  }

  /// Replaces a file through a temporary file, so that it has either its old or its new content, even after a power
  /// failure. The new content is durable only after `synchronizeDirectory`.
  package static func replace(
    _ path: String, by bytes: [UInt8], through temporary: String, permissions: UInt32 = 0o600
  ) throws(SystemError) {
    let file = try OpenFile(temporary, .overwrite, permissions: permissions)
    do throws(SystemError) {
      try file.write(bytes)
      try file.synchronize()
      try move(temporary, to: path)
    } catch {
      unlink(temporary)
      throw error
    }
  }

  /// The usage of the file system that holds a path.
  package static func usage(at path: String) -> DiskUsage? {
    var disk = statvfs()
    guard statvfs(path, &disk) == 0 else { return nil }
    let block = UInt64(disk.f_frsize)
    return DiskUsage(
      size: UInt64(disk.f_blocks) &* block, used: UInt64(disk.f_blocks &- disk.f_bfree) &* block,
      available: UInt64(disk.f_bavail) &* block, inodes: UInt64(disk.f_files), freeInodes: UInt64(disk.f_ffree))
  }

  /// The type of the file system with the longest mount point above a path; "" if it is not known.
  package static func type(at path: String) -> String {
    var best = (mountPoint: "", type: "")
    for line in ProcFile.text("/proc/self/mounts").split(separator: "\n") {
      let words = line.split(separator: " ")
      guard words.count > 2 else { continue }
      let point = String(words[1])
      let isAbove = path == point || path.hasPrefix(point.hasSuffix("/") ? point : point + "/")
      if isAbove, point.utf8.count >= best.mountPoint.utf8.count { best = (point, String(words[2])) }
    }
    return best.type
  }
}

package struct DiskUsage: Sendable {
  /// The total size. This field and the next two are in bytes.
  package var size: UInt64 = 0
  package var used: UInt64 = 0
  /// The space that is available to users other than root.
  package var available: UInt64 = 0
  package var inodes: UInt64 = 0
  package var freeInodes: UInt64 = 0

  package static let unknown = DiskUsage()

  package var usedPercent: Double { size > 0 ? Double(used) / Double(size) * 100 : 0 }
  package var usedInodesPercent: Double { inodes > 0 ? Double(inodes &- freeInodes) / Double(inodes) * 100 : 0 }
}
