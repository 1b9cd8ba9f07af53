import Basics
public import NIOSSL
import ProconsulCodec
import ProconsulFiles
import ProconsulSystem
import SystemPackage

/// Reads certificates and keys from PEM files.
public enum PEMFiles {
  /// Size limit in bytes; a bundle of all public CAs has a quarter of a megabyte.
  static let sizeMax = 16 << 20

  /// The certificates in a file, at least one.
  public static func certificates(_ path: String) throws(PEMFileError) -> [NIOSSLCertificate] {
    guard let found = certificates(in: try read(path)) else { throw .noCertificate(path: path) }
    return found
  }

  public static func privateKey(_ path: String) throws(PEMFileError) -> NIOSSLPrivateKey {
    let bytes = try read(path)
    guard let key = try? NIOSSLPrivateKey(bytes: bytes, format: .pem) else { throw .noKey(path: path) }
    return key
  }

  /// The certificates in a file, or else in all files of a directory; nil if neither is configured.
  public static func authorities(file: String, directory: String) throws(PEMFileError) -> [NIOSSLCertificate]? {
    if !file.isEmpty { return try certificates(file) }
    guard !directory.isEmpty else { return nil }
    var found: [NIOSSLCertificate] = []
    for path in try files(in: directory) { found += try certificates(path) }
    return found
  }

  static func certificates(in pem: [UInt8]) -> [NIOSSLCertificate]? {
    guard let found = try? NIOSSLCertificate.fromPEMBytes(pem), !found.isEmpty else { return nil }
    return found
  }

  /// The files of a directory, sorted by name. Subdirectories are skipped: mounted secrets have some.
  private static func files(in directory: String) throws(PEMFileError) -> [String] {
    do throws(SystemError) {
      return try FileSystem.names(in: directory).map { "\(directory)/\($0)" }
        .filter { ![nil, .directory].contains(FileSystem.kind(of: $0)) }
    } catch {
      throw .system(operation: "open", path: directory, code: error.code.rawValue)
    }
  }

  /// Converts the text to UTF-8. Anything may surround the PEM blocks.
  private static func text(_ contents: [UInt8], _ path: String) throws(PEMFileError) -> [UInt8] {
    do throws(TextFile.Problem) {
      return try TextFile.utf8(contents)
    } catch {
      switch error {
      case .notUTF8, .nullCharacter: return contents
      case .unmarkedUTF16, .damagedUTF16, .utf32: throw .noText(path: path, error)
      }
    }
  }

  private static func read(_ path: String) throws(PEMFileError) -> [UInt8] {
    let bytes: [UInt8]
    do {
      bytes = try Files.read(path, limit: sizeMax)
    } catch {
      if error.isTooLarge { throw .tooLarge(path: path, limit: sizeMax) }
      throw .system(operation: error.operation, path: path, code: error.code.rawValue)
    }
    return try text(bytes, path)
  }
}
