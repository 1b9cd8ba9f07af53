import ProconsulSystem
import SystemPackage

/// The disk of the operating system.
package final class FileSystemDisk: Disk {
  package init() {}

  package func createDirectory(_ path: String) throws(DiskError) {
    if FileSystem.exists(path) { return }
    let parent = FileSystem.parent(of: path)
    if parent != path { try createDirectory(parent) }
    try perform(.createDirectory) { () throws(SystemError) in try FileSystem.ensureDirectory(path, permissions: 0o700) }
    // Otherwise a power failure could lose the new directory, with all files that were synced in it.
    try synchronizeDirectory(parent)
  }

  package func list(_ path: String) throws(DiskError) -> [String] {
    try perform(.list) { () throws(SystemError) in try FileSystem.names(in: path) }
  }

  package func exists(_ path: String) throws(DiskError) -> Bool {
    do {
      try FileSystem.require([], to: path)
      return true
    } catch {
      guard error.isMissing || error.code == .notDirectory else { throw DiskError(.open, error) }
      return false
    }
  }

  package func open(_ path: String, _ mode: DiskOpenMode) throws(DiskError) -> any DiskFile {
    let mode: OpenFile.Mode =
      switch mode {
      case .read: .read
      case .readWrite: .readWrite
      case .create: [.readWrite, .create, .truncate]
      }
    return SystemFile(try perform(.open) { () throws(SystemError) in try OpenFile(path, mode) })
  }

  package func rename(_ from: String, to: String) throws(DiskError) {
    try perform(.rename) { () throws(SystemError) in try FileSystem.move(from, to: to) }
  }

  package func remove(_ path: String) throws(DiskError) {
    try perform(.remove) { () throws(SystemError) in try FileSystem.removeItem(path) }
  }

  package func synchronizeDirectory(_ path: String) throws(DiskError) {
    try perform(.synchronize) { () throws(SystemError) in try FileSystem.synchronizeDirectory(path) }
  }

  package func lock(_ path: String) throws(DiskError) -> (any DiskLock)? {
    try perform(.lock) { () throws(SystemError) in
      let file = try OpenFile(path, [.readWrite, .create])
      return try file.lock() ? SystemFile(file) : nil
    }
  }
}

/// An open file or lock file. Closing a lock file releases its lock.
private final class SystemFile: DiskFile, DiskLock {
  private let file: OpenFile

  init(_ file: OpenFile) { self.file = file }

  func size() throws(DiskError) -> UInt64 {
    try perform(.size) { () throws(SystemError) in UInt64(clamping: try file.status().size) }
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) throws(DiskError) {
    try perform(.write) { () throws(SystemError) in try file.write(bytes, at: offset) }
  }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(DiskError) -> Int {
    try perform(.read) { () throws(SystemError) in try file.read(into: buffer, at: offset) }
  }

  func synchronize() throws(DiskError) {
    try perform(.synchronize) { () throws(SystemError) in try file.synchronizeData() }
  }

  func dropCache(offset: UInt64, count: Int) { file.dropCachedPages(from: offset, count: count) }

  /// The descriptor stays open until the last reference is gone, so that no reader uses a reused descriptor.
  func close() {}

  func release() { file.unlock() }
}

private func perform<Value>(
  _ operation: DiskError.Operation, _ call: () throws(SystemError) -> Value
) throws(DiskError) -> Value {
  do { return try call() } catch { throw DiskError(operation, error) }
}

extension DiskError {
  fileprivate init(_ operation: Operation, _ error: SystemError) {
    self.init(operation, error.path, code: error.code.rawValue, message: error.message)
  }

  /// The file is gone, or the disk cannot read it. File systems with checksums report a mismatch as a bad message.
  var isDamage: Bool {
    [.open, .list, .size, .read].contains(operation)
      && [.noSuchFileOrDirectory, .ioError, .badMessage].contains(Errno(rawValue: code))
  }

  /// The device or the quota is full.
  var isOutOfSpace: Bool { [.noSpace, .diskQuotaExceeded].contains(Errno(rawValue: code)) }
}
