import ConsulClient
import Model

/// A file on the server's volume that lists the Secrets on which its data depends. Generating a new value for a listed
/// Secret would cut the server off from its cluster or its operators. An unlisted Secret belongs to a feature that is
/// being enabled.
struct SecretsInUse: Sendable {
  /// The server's data directory; "" if the companion does not mount the volume.
  let dataFolder: String

  private var path: String { dataFolder + "/secrets-in-use" }

  /// Whether the data depends on a Secret. Data that predates the list may depend on any Secret.
  func contains(_ name: String) -> Bool {
    if dataFolder.isEmpty { return false }
    if let list = try? FileReader.readTrimmed(path) { return list.split(separator: "\n").contains { $0 == name } }
    return (try? FileReader.list(dataFolder + "/raft"))?.isEmpty == false
  }

  func requireUnused(_ name: String) throws(ObjectProblem) {
    guard contains(name) else { return }
    throw ObjectProblem(
      """
      the Secret \(name) is missing or empty, but this server's data depends on it. Restore it. To generate a new \
      value instead, run `truncate -s 0 \(path)` in the companion of every server
      """)
  }

  func record(_ names: [String], with write: ServerCompanion.FileWriter) throws {
    if !dataFolder.isEmpty { try write(Secret(names.map { $0 + "\n" }.joined()), path) }
  }
}
