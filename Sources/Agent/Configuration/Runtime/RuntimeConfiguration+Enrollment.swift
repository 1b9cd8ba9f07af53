package import Model
import ProconsulEnrollment

extension RuntimeConfiguration {
  /// How the agent gets its certificate, gossip keys and tokens from the servers.
  package struct Enrollment: Sendable, Equatable {
    package var createsDatacenter: Bool
    package var joinToken: Secret
    package var joinTokenFile: String
    /// The option or variable for a join token that is set but blank, if no other provides a token.
    package var blankJoinTokenSource: String?
    /// The snapshot to restore, or a directory of snapshots.
    package var backup: String
    package var backupIdentityFile: String
    package var certificateLifetime: GoDuration
    /// Normalized, and without duplicates.
    package var certificateNames: [String] = []
    /// The file in which the machine stores its credentials; nil in development mode.
    package var path: String?
    /// Whether the file at `path` existed when the configuration was loaded.
    let hasFile: Bool

    /// Whether the agent is enrolled, or is about to be.
    var isInUse: Bool { createsDatacenter || hasJoinToken || hasFile }
    package var hasJoinToken: Bool { !joinToken.isEmpty || !joinTokenFile.isEmpty }

    init(_ reader: inout SettingReader, _ host: HostEnvironment) {
      createsDatacenter = reader.bool("enrollment.init")
      var blank: String?
      func given(_ text: String?, as source: String) -> String {
        guard let text else { return "" }
        guard text.allSatisfy(\.isWhitespace) else { return text }
        blank = blank ?? source
        return ""
      }
      joinToken = Secret(
        given(reader.values["enrollment.join_token"]?.string, as: "enrollment.join_token (-join-token)"))
      joinTokenFile = given(
        reader.values["enrollment.join_token_file"]?.string, as: "enrollment.join_token_file (-join-token-file)")
      backup = reader.string("enrollment.restore_from")
      backupIdentityFile = reader.string("enrollment.restore_identity_file")
      certificateLifetime = reader.duration("enrollment.certificate_ttl")
      path = reader.values.nonEmptyString("data_dir").map { "\($0)/enrollment.json" }
      hasFile = path.map(host.kind) == .file
      if !hasJoinToken {
        joinToken = Secret(given(host.variable("CONSUL_JOIN_TOKEN"), as: "CONSUL_JOIN_TOKEN"))
        joinTokenFile = given(host.variable("CONSUL_JOIN_TOKEN_FILE"), as: "CONSUL_JOIN_TOKEN_FILE")
      }
      if !hasJoinToken { blankJoinTokenSource = blank }
      for text in reader.strings("enrollment.certificate_names") {
        guard let name = ExtraNames.normalized(text) else {
          reader.problem("enrollment.certificate_names: \(text.goQuoted) is not a DNS name or an IP address")
          continue
        }
        if !certificateNames.contains(name) { certificateNames.append(name) }
      }
    }
  }

  /// The snapshots that a server saves on its own disk.
  package struct LocalSnapshots: Sendable, Equatable {
    /// The time between snapshots. Zero disables them.
    package var interval: GoDuration
    package var retain: Int
    /// The directory for the snapshots; "" selects the default directory.
    package var path: String

    init(_ reader: inout SettingReader) {
      interval = reader.timeout("local_snapshots.interval")
      retain = reader.int("local_snapshots.retain")
      path = reader.string("local_snapshots.path")
    }
  }
}
