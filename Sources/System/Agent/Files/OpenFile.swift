import SystemPackage

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// An open file. It is closed when its last reference goes away, so that nobody can use a descriptor that has been
/// reused. All calls block.
package final class OpenFile: Sendable {
  package struct Mode: OptionSet, Sendable {
    package let rawValue: Int32

    package init(rawValue: Int32) { self.rawValue = rawValue }

    package static let read = Mode(rawValue: O_RDONLY)
    package static let readWrite = Mode(rawValue: O_RDWR)
    package static let directory = Mode(rawValue: O_RDONLY | O_DIRECTORY)
    /// Writes to a file, which is created or truncated.
    package static let overwrite = Mode(rawValue: O_WRONLY | O_CREAT | O_TRUNC)
    /// Writes to a file that must not exist yet.
    package static let writeNew = Mode(rawValue: O_WRONLY | O_CREAT | O_EXCL)
    /// Writes at the end of a file, which is created if it is missing.
    package static let append = Mode(rawValue: O_WRONLY | O_CREAT | O_APPEND)

    // Creates the file if it is missing. This flag and the following ones are combined with the modes above.
    package static let create = Mode(rawValue: O_CREAT)
    package static let truncate = Mode(rawValue: O_TRUNC)
    /// Does not block the thread on a named pipe that has no writer.
    package static let nonBlocking = Mode(rawValue: O_NONBLOCK)
    /// Fails if the path names a symbolic link.
    package static let noFollow = Mode(rawValue: O_NOFOLLOW)
  }

  package static let standardOutput = OpenFile(descriptor: STDOUT_FILENO, path: "standard output")
  package static let standardError = OpenFile(descriptor: STDERR_FILENO, path: "standard error")

  package let descriptor: Int32
  /// The path, for error messages.
  package let path: String

  /// Takes ownership of a descriptor.
  package init(descriptor: Int32, path: String) {
    self.descriptor = descriptor
    self.path = path
  }

  /// Opens a file. Child processes do not inherit it.
  ///
  /// - Parameter permissions: the permissions of the file if it is created.
  package convenience init(_ path: String, _ mode: Mode, permissions: UInt32 = 0o600) throws(SystemError) {
    let descriptor = try systemCall("open", path) { open(path, mode.rawValue | O_CLOEXEC, mode_t(permissions)) }
    self.init(descriptor: descriptor, path: path)
  }

  /// Creates a file without a name. No other process can open it, and the system deletes it once it is closed.
  ///
  /// - Parameter prefix: the prefix of the temporary path that the file has until it is unlinked.
  package convenience init(unnamedAt prefix: String, isInherited: Bool = false) throws(SystemError) {
    var path = Array("\(prefix)XXXXXX".utf8CString)
    let descriptor = try systemCall("create", prefix) { mkstemp(&path) }
    if !isInherited { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    unlink(path)
    self.init(descriptor: descriptor, path: prefix)
  }

  deinit { close(descriptor) }

  package var isTerminal: Bool { isatty(descriptor) == 1 }

  package func status() throws(SystemError) -> FileStatus {
    var status = stat()
    try systemCall("stat", path) { fstat(descriptor, &status) }
    return FileStatus(status)
  }

  // MARK: Reading

  /// - Returns: the number of bytes read; 0 at the end.
  package func read(into buffer: UnsafeMutableRawBufferPointer) throws(SystemError) -> Int {
    try systemCall("read", path) { systemRead(descriptor, buffer.baseAddress, buffer.count) }
  }

  /// - Returns: the number of bytes read; less than the size of `buffer` only at the end of the file.
  package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(SystemError) -> Int {
    guard let start = buffer.baseAddress else { return 0 }
    var done = 0
    while done < buffer.count {
      let count = try systemCall("read", path) {
        pread(descriptor, start + done, buffer.count - done, off_t(offset) + off_t(done))
      }
      if count == 0 { break }
      done += count
    }
    return done
  }

  /// Asks the system to forget its copy of the content, so that the next reads come from the disk. Only Linux can.
  ///
  /// - Parameter count: 0 for the rest of the file.
  package func dropCachedPages(from offset: UInt64 = 0, count: Int = 0) {
    #if os(Linux)
      _ = posix_fadvise(descriptor, off_t(clamping: offset), off_t(count), POSIX_FADV_DONTNEED)
    #endif
  }

  package func rewind() throws(SystemError) { try systemCall("seek", path) { lseek(descriptor, 0, SEEK_SET) } }

  // MARK: Writing

  /// Writes all of the bytes, at the file's position unless there is an offset.
  package func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64? = nil) throws(SystemError) {
    var written = 0
    try write(bytes, at: offset, written: &written)
  }

  package func write(_ bytes: [UInt8]) throws(SystemError) {
    var written = 0
    try write(bytes, written: &written)
  }

  /// - Parameter written: the number of bytes written. It is also valid after an error.
  package func write(_ bytes: [UInt8], written: inout Int) throws(SystemError) {
    let result = bytes.withUnsafeBytes { bytes in
      Result { () throws(SystemError) in try write(bytes, at: nil, written: &written) }
    }
    try result.get()
  }

  private func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64?, written: inout Int) throws(SystemError) {
    guard let start = bytes.baseAddress else { return }
    while written < bytes.count {
      let count = try systemCall("write", path) {
        guard let offset else { return systemWrite(descriptor, start + written, bytes.count - written) }
        return pwrite(descriptor, start + written, bytes.count - written, off_t(offset) + off_t(written))
      }
      guard count > 0 else { throw SystemError("write", path, code: .ioError) }
      written += count
    }
  }

  /// Waits on a pipe or terminal that another process has made non-blocking.
  package func waitUntilWritable() {
    var poller = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    poll(&poller, 1, -1)
  }

  /// Makes all writes durable. It is not retried after a failure, because a later success would not prove that the data
  /// was written.
  package func synchronize() throws(SystemError) {
    #if canImport(Darwin)
      // On Darwin, fsync(2) leaves the data in the drive's cache. Not every file system supports the stronger call.
      if fcntl(descriptor, F_FULLFSYNC) == 0 { return }
      guard [ENOTSUP, ENOTTY, EINVAL].contains(errno) else { throw .last("fsync", path) }
    #endif
    guard fsync(descriptor) == 0 else { throw .last("fsync", path) }
  }

  /// Like `synchronize`, but only for the content and size. Where the system supports this, it saves a write of the
  /// inode.
  package func synchronizeData() throws(SystemError) {
    #if os(Linux)
      if SystemInterface.isLinux {
        guard fdatasync(descriptor) == 0 else { throw .last("fsync", path) }
        return
      }
    #endif
    try synchronize()
  }

  // MARK: Locks and descriptors

  /// Takes an exclusive lock, which ends when the file is closed.
  ///
  /// - Returns: false if another process holds it.
  package func lock() throws(SystemError) -> Bool {
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return true }
    guard errno == EWOULDBLOCK else { throw .last("lock", path) }
    return false
  }

  package func unlock() { flock(descriptor, LOCK_UN) }

  /// The descriptor that the next file or socket would get; nil if none is left.
  package func lowestFreeDescriptor() -> Int32? {
    guard let copy = Socket(descriptor: descriptor).duplicate() else { return nil }
    copy.close()
    return copy.descriptor
  }
}

// Wrappers for system calls whose names are shadowed by the methods of `OpenFile`.
private func systemRead(_ descriptor: Int32, _ buffer: UnsafeMutableRawPointer?, _ count: Int) -> Int {
  read(descriptor, buffer, count)
}

private func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawPointer, _ count: Int) -> Int {
  write(descriptor, bytes, count)
}
