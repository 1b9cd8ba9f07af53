import Basics
import ProconsulCodec
package import ProconsulSystem
import SystemPackage

/// Reads files, with a limit on their size. All calls block.
package enum Files {
  /// The whole content of a file.
  ///
  /// - Parameters:
  ///   - limit: in bytes. A longer file is a failure that `isTooLarge`.
  ///   - waitsForPipes: false for callers that a named pipe without a writer must not hold up.
  package static func read(_ path: String, limit: Int, waitsForPipes: Bool = true) throws(SystemError) -> [UInt8] {
    let file = try open(path, options: waitsForPipes ? [] : .nonBlocking)
    defer { try? file.close() }
    return try read(descriptor: file.rawValue, name: path, limit: limit)
  }

  /// The rest of an open file or stream.
  package static func read(descriptor: Int32, name: String, limit: Int) throws(SystemError) -> [UInt8] {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 16)
    defer { buffer.deallocate() }
    var content: [UInt8] = []
    while let piece = try next(of: FileDescriptor(rawValue: descriptor), name: name, buffer) {
      guard piece.count <= limit - content.count else { throw SystemError("read", name, code: .fileTooLarge) }
      content += piece
    }
    return content
  }

  /// Passes a file of any size to `body`, piece by piece.
  ///
  /// - Throws: `SystemError`, and what `body` throws.
  package static func forEachPiece(of path: String, _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
    let file = try open(path, options: [])
    defer { try? file.close() }
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)
    defer { buffer.deallocate() }
    while let piece = try next(of: file, name: path, buffer) { try body(piece) }
  }

  private static func open(_ path: String, options: FileDescriptor.OpenOptions) throws(SystemError) -> FileDescriptor {
    // File names are bytes, and need not be UTF-8.
    let name = path.wireBytes.map { CChar(truncatingIfNeeded: $0) } + [0]
    do {
      return try FileDescriptor.open(name, .readOnly, options: options.union(.closeOnExec))
    } catch {
      throw SystemError("open", path, code: error as? Errno ?? .ioError)
    }
  }

  /// Nil at the end.
  private static func next(
    of file: FileDescriptor, name: String, _ buffer: UnsafeMutableRawBufferPointer
  ) throws(SystemError) -> UnsafeRawBufferPointer? {
    do {
      let count = try file.read(into: buffer)
      return count == 0 ? nil : UnsafeRawBufferPointer(rebasing: buffer[..<count])
    } catch {
      throw SystemError("read", name, code: error as? Errno ?? .ioError)
    }
  }
}
