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
    if !file.isEmpty { return try authorities(in: file) }
    guard !directory.isEmpty else { return nil }
    var found: [NIOSSLCertificate] = []
    for path in try files(in: directory) { found += try authorities(in: path) }
    return found
  }

  /// As in Go, a damaged certificate does not spoil the others of a bundle.
  private static func authorities(in path: String) throws(PEMFileError) -> [NIOSSLCertificate] {
    let text = try read(path)
    let found =
      certificates(in: text)
      ?? certificateBlocks(in: text).compactMap { try? NIOSSLCertificate(bytes: Array($0), format: .pem) }
    guard !found.isEmpty else { throw .noCertificate(path: path) }
    return found
  }

  /// Leaves out blocks with trust settings, since Red Hat's list of those includes the distrusted CAs.
  static func certificateBlocks(in text: [UInt8]) -> [ArraySlice<UInt8>] {
    let end = "-----END CERTIFICATE-----".utf8
    var blocks: [ArraySlice<UInt8>] = []
    var start: Int?
    for line in text.split(separator: UInt8(ascii: "\n")) where line.first == UInt8(ascii: "-") {
      if let start, line.starts(with: end) { blocks.append(text[start..<line.startIndex + end.count]) }
      start = line.starts(with: "-----BEGIN CERTIFICATE-----".utf8) ? line.startIndex : nil
    }
    return blocks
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

  /// Converts the text to UTF-8.
  private static func text(_ contents: [UInt8], _ path: String) throws(PEMFileError) -> [UInt8] {
    do {
      return Array(try TextFile.string(contents).utf8)
    } catch {
      // Any bytes may surround the blocks (RFC 7468, section 2).
      if contents.contains("-----BEGIN ".utf8) { return contents }
      throw .noText(path: path, reason: error.description)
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
