/// The file operations that durable storage needs. `FileSystemDisk` uses the operating system; the tests have a disk that
/// loses, tears and rejects writes as a real one may.
///
/// Writes are durable only after `synchronize()`; created, renamed and removed names only after `synchronizeDirectory(_:)` of
/// their directory.
package protocol Disk: AnyObject, Sendable {
  /// Creates the directory and its missing parents; does nothing if it exists.
  func createDirectory(_ path: String) throws(DiskError)
  /// Names in a directory, in no particular order.
  func list(_ path: String) throws(DiskError) -> [String]
  func exists(_ path: String) throws(DiskError) -> Bool
  func open(_ path: String, _ mode: DiskOpenMode) throws(DiskError) -> any DiskFile
  /// Replaces `to` if it exists.
  func rename(_ from: String, to: String) throws(DiskError)
  /// Removes a file or an empty directory; does nothing if it does not exist.
  func remove(_ path: String) throws(DiskError)
  func synchronizeDirectory(_ path: String) throws(DiskError)
  /// Takes an exclusive lock that ends with this process; nil if another process holds it.
  func lock(_ path: String) throws(DiskError) -> (any DiskLock)?
}

package enum DiskOpenMode: Sendable {
  case read
  case readWrite
  /// Creates the file, or truncates an existing one.
  case create
}

package protocol DiskFile: AnyObject, Sendable {
  func size() throws(DiskError) -> UInt64
  /// Writes all of `bytes`.
  func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) throws(DiskError)
  /// Reads into `buffer`.
  /// - Returns: number of bytes read; less than the size of `buffer` only at the end of the file.
  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: UInt64) throws(DiskError) -> Int
  /// Makes all writes durable. After a failure, every write since the last success is in doubt, and a later success proves
  /// nothing about them.
  func synchronize() throws(DiskError)
  /// Makes the next read of this range come from the disk, and not from the system's memory.
  func dropCache(offset: UInt64, count: Int)
  func close()
}

/// Held until released or the process ends.
package protocol DiskLock: AnyObject, Sendable {
  func release()
}

/// A failed file operation.
package struct DiskError: Error, Sendable, Equatable, CustomStringConvertible {
  package enum Operation: String, Sendable {
    case createDirectory = "mkdir"
    case list, open, rename, remove, read, write, lock
    case synchronize = "fsync"
    case size = "stat"
  }

  package var operation: Operation
  package var path: String
  /// `errno` of the operating system.
  package var code: Int32
  package var message: String

  package init(_ operation: Operation, _ path: String, code: Int32, message: String) {
    self.operation = operation
    self.path = path
    self.code = code
    self.message = message
  }

  package var description: String { "\(operation.rawValue) \(path): \(message)" }
}

extension DiskFile {
  package func dropCache(offset: UInt64, count: Int) {}

  package func write(_ bytes: [UInt8], at offset: UInt64) throws(DiskError) {
    let result = bytes.withUnsafeBytes { buffer in
      Result { () throws(DiskError) in try write(buffer, at: offset) }
    }
    try result.get()
  }

  /// Writes a piece of a large file, and syncs after every 2 MiB. A sync of the log waits for everything that the disk
  /// is flushing, so one sync of the whole file would stall every write to the cluster.
  package func writePaced(_ bytes: [UInt8], at offset: UInt64) throws(DiskError) {
    let step: UInt64 = 2 << 20
    try write(bytes, at: offset)
    if offset / step != (offset + UInt64(bytes.count)) / step { try synchronize() }
  }

  /// Up to `count` bytes from `offset`.
  package func read(_ count: Int, at offset: UInt64) throws(DiskError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    let result = bytes.withUnsafeMutableBytes { buffer in
      Result { () throws(DiskError) in try read(into: buffer, at: offset) }
    }
    let length = try result.get()
    if length < count { bytes.removeLast(count - length) }
    return bytes
  }
}

extension Disk {
  /// Durable on return. After a failure, the file has either its old or its new content.
  func replace(_ path: String, in directory: String, with bytes: [UInt8]) throws(DiskError) {
    let temporary = path + ".tmp"
    do {
      try createDirectory(directory)
      let file = try open(temporary, .create)
      try file.write(bytes, at: 0)
      try file.synchronize()
      try rename(temporary, to: path)
      try synchronizeDirectory(directory)
    } catch {
      try? remove(temporary)
      throw error
    }
  }

  func removeDurably(_ path: String, in directory: String) throws(DiskError) {
    guard try exists(path) else { return }
    try remove(path)
    try synchronizeDirectory(directory)
  }

  /// Removes a directory that contains only files.
  func removeFolder(_ path: String) throws(DiskError) {
    for name in try list(path) { try remove(path + "/" + name) }
    try remove(path)
  }
}
