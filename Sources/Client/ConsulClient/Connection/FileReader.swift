import Basics
import Model
import ProconsulFiles
import ProconsulSystem
import SystemPackage

/// A failed file operation with the system's error message: `open ca.pem: no such file or directory`.
public struct FileError: Error, Equatable, CustomStringConvertible {
  public let operation: String
  public let path: String
  /// The `errno` of the failed call; `EILSEQ` for a file with an invalid text encoding.
  public let code: Int32
  /// The text encoding problem, if any.
  let problem: TextFile.Problem?

  public init(operation: String, path: String, code: Int32) {
    self.operation = operation
    self.path = path
    self.code = code
    problem = nil
  }

  init(_ error: SystemError) { self.init(operation: error.operation, path: error.path, code: error.code.rawValue) }

  init(path: String, _ problem: TextFile.Problem) {
    operation = "read"
    self.path = path
    code = Errno.illegalByteSequence.rawValue
    self.problem = problem
  }

  public var description: String {
    "\(operation) \(path): \(problem?.description ?? errnoText(code))"
  }
}

/// Reads whole files and streams.
package enum FileReader {
  /// Larger files (in bytes) are rejected with `EFBIG`; no request to an agent is that large.
  static let sizeMax = 1 << 30

  package static func read(_ path: String) throws(FileError) -> [UInt8] {
    do {
      return try Files.read(path, limit: sizeMax)
    } catch {
      throw FileError(error)
    }
  }

  /// Reads a user's text file as UTF-8 (see `TextFile`).
  package static func readText(_ path: String) throws(FileError) -> [UInt8] {
    try text(read(path), name: path)
  }

  /// Converts the text of a user's file or stream to UTF-8.
  package static func text(_ bytes: [UInt8], name: String) throws(FileError) -> [UInt8] {
    do throws(TextFile.Problem) {
      return Array(try TextFile.string(bytes).utf8)
    } catch {
      throw FileError(path: name, error)
    }
  }

  /// Reads a file and trims white space, as for tokens.
  package static func readTrimmed(_ path: String) throws(FileError) -> String {
    String(decoding: try readText(path), as: UTF8.self).trimmed
  }

  /// The names in a directory, sorted, without `.` and `..`.
  package static func list(_ path: String) throws(FileError) -> [String] {
    do {
      return try FileSystem.names(in: path)
    } catch {
      throw FileError(error)
    }
  }

  package static func readAll(descriptor: Int32, name: String) throws(FileError) -> [UInt8] {
    do {
      return try Files.read(descriptor: descriptor, name: name, limit: sizeMax)
    } catch {
      throw FileError(error)
    }
  }
}
