import Basics
import Model
import ProconsulCA
import ProconsulFiles
import ProconsulSystem

/// Reads the files that a login sends to Vault. Whoever may set the CA configuration chooses both the file and the address, so
/// only files that are meant for this can be read (CVE-2026-2808). All calls block.
struct CredentialFiles: Sendable {
  static let sizeMax = 5 << 20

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
    let text: String
    do {
      let real = try FileSystem.resolve(path)
      guard isNamed || Self.is(real, below: folders.compactMap { try? FileSystem.resolve($0) }) else {
        throw outside(path)
      }
      let file = try OpenFile(real, [.read, .noFollow, .nonBlocking])
      defer { withExtendedLifetime(file) {} }
      guard try file.status().kind == .regular else { throw unreadable(path, "it is not a regular file") }
      text = try TextFile.string(Files.read(descriptor: file.descriptor, name: path, limit: Self.sizeMax)).trimmed
    } catch {
      throw error as? CAProviderError ?? unreadable(path, (error as? SystemError)?.reason ?? "\(error)")
    }
    guard !text.isEmpty else { throw unreadable(path, "it is empty") }
    return text
  }

  private static func `is`(_ path: String, below folders: [String]) -> Bool {
    folders.contains { path.utf8.starts(with: "\($0)/".utf8) }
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
