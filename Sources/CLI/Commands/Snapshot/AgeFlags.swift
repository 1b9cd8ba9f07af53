import ConsulClient
import ProconsulAge

/// The flags for the age keys that encrypt and decrypt snapshot archives.
enum AgeFlags {
  static let recipients = Flag.strings(
    "age-recipient", placeholder: "key", "Encrypt the snapshot to this age public key. May be repeated.")
  static let recipientsFile = Flag.string(
    "age-recipients-file", placeholder: "path",
    "Encrypt the snapshot to the age public keys in this file, one key per line.")
  static let identityFile = Flag.string(
    "age-identity-file", placeholder: "path", "File with the age private keys that decrypt encrypted snapshots.")

  static var writing: [AnyFlag] { [recipients.any, recipientsFile.any] }

  static func keys(_ invocation: Invocation) -> SnapshotAgentSettings.Encryption {
    .init(
      recipients: invocation[recipients], recipientsFile: invocation[recipientsFile],
      identityFile: invocation[identityFile])
  }
}

/// The files are read at each use, so that keys can be replaced while the snapshot agent runs.
extension SnapshotAgentSettings.Encryption {
  /// The public keys to encrypt to; empty if archives are not encrypted.
  func readRecipients() throws -> [AgeRecipient] {
    let listed = try Self.keys(in: recipientsFile, AgeRecipient.all)
    do throws(AgeError) {
      return try listed + recipients.map(AgeRecipient.init)
    } catch {
      throw CommandFailure("Invalid configuration: \(error)")
    }
  }

  func readIdentities() throws -> [AgeIdentity] { try Self.keys(in: identityFile, AgeIdentity.all) }

  /// A decryptor with the keys in the identity file; nil if there is no such file.
  func decryptor() throws -> AgeDecryptor? { identityFile.isEmpty ? nil : AgeDecryptor(with: try readIdentities()) }

  /// Validates the configured keys.
  ///
  /// - Parameter drills: whether drills are enabled, in which case this process must also be able to decrypt the
  ///   archives.
  func check(drills: Bool) throws {
    let recipients = try readRecipients()
    guard drills, !recipients.isEmpty, try !readIdentities().contains(where: { recipients.contains($0.recipient) })
    else { return }
    throw CommandFailure(
      "Invalid configuration: a drill needs the private key of a recipient in identity_file. "
        + "To keep that key elsewhere, run `consul snapshot drill` there instead")
  }

  private static func keys<Key>(in path: String, _ parse: (String) throws -> [Key]) throws -> [Key] {
    if path.isEmpty { return [] }
    let text = try FileReader.readTrimmed(path)
    do { return try parse(text) } catch { throw CommandFailure("Error reading \(path): \(error)") }
  }
}
