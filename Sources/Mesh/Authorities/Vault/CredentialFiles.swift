import Basics
import Glibc
import Model
import ProconsulFiles
import ProconsulSubjects

/// Reads the files that a login sends to Vault. Whoever may set the CA configuration chooses both the file and the address, so
/// only files that are meant for this can be read (CVE-2026-2808). All calls block.
struct CredentialFiles: Sendable {
  static let sizeLimit = 5 << 20

  /// Files that the server's own configuration names, wherever they are.
  let named: [String]
  /// Files below these folders may be read, unless a link leads out.
  var folders = ["/run/secrets", "/var/run/secrets"]

  /// The content, without white space around it.
  func read(_ path: String) throws(CAProviderError) -> String {
    let isNamed = named.contains(path)
    // Judged before the file system is asked, so that the answer does not tell which other files exist.
    guard isNamed || (Self.is(path, below: folders) && !path.split(separator: "/").contains("..")), !path.contains("\0")
    else { throw outside(path) }
    guard let real = Self.resolved(path) else { throw unreadable(path, errnoText(errno)) }
    guard isNamed || Self.is(real, below: folders.compactMap(Self.resolved)) else { throw outside(path) }
    let descriptor = open(real, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
    guard descriptor >= 0 else { throw unreadable(path, errnoText(errno)) }
    defer { close(descriptor) }
    var status = stat()
    guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
      throw unreadable(path, "it is not a regular file")
    }
    let bytes: [UInt8]
    do {
      bytes = try Files.read(descriptor: descriptor, name: path, limit: Self.sizeLimit)
    } catch {
      throw unreadable(path, error.reason)
    }
    guard let first = bytes.firstIndex(where: { $0 > 0x20 }), let last = bytes.lastIndex(where: { $0 > 0x20 }) else {
      throw unreadable(path, "it is empty")
    }
    return String(decoding: bytes[first...last], as: UTF8.self)
  }

  private static func `is`(_ path: String, below folders: [String]) -> Bool {
    folders.contains { path.utf8.starts(with: "\($0)/".utf8) }
  }

  private static func resolved(_ path: String) -> String? {
    guard let real = realpath(path, nil) else { return nil }
    defer { free(real) }
    return String(cString: real)
  }

  private func outside(_ path: String) -> CAProviderError {
    CAProviderError(
      .denied, "the credential file \(path.goQuoted) is not below \(folders.joined(separator: " or "))",
      remedy: "move it there, or name it with the same Address in connect.ca_config of every server")
  }

  private func unreadable(_ path: String, _ reason: String) -> CAProviderError {
    CAProviderError(
      .denied, "cannot read the credential file \(path.goQuoted): \(reason)", remedy: "provide it on every server")
  }
}
