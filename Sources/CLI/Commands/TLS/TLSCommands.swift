import Basics
import ConsulClient
import ProconsulSystem

/// `consul tls`: certificates for the agents of a cluster.
enum TLSCommands {
  static var group: CommandGroup {
    CommandGroup(
      usage: "Usage: consul tls <subcommand> <subcommand> [options]",
      about: """
        Creates a certificate authority and certificates for TLS between agents and for the HTTP API.

            $ consul tls ca create
            $ consul tls cert create -server
            $ consul tls cert create -client
        """,
      entries: [
        .group(
          "ca", "Creates a certificate authority",
          CommandGroup(
            usage: "Usage: consul tls ca <subcommand> [options]",
            about: "Manages the certificate authority for the agents of a cluster.",
            entries: [.command("create", "Creates a certificate authority") { TLSAuthorityCommand.command }])),
        .group(
          "cert", "Creates certificates",
          CommandGroup(
            usage: "Usage: consul tls cert <subcommand> [options]",
            about: "Manages the certificates for the agents of a cluster.",
            entries: [.command("create", "Creates a certificate") { TLSCertificateCommand.command }])),
      ])
  }

  static var now: Int64 { WallClock.seconds }

  /// Writes a certificate, readable by everyone, and its key, readable only by the user. Never overwrites a file.
  ///
  /// - Throws: `CommandFailure`
  static func save(certificate: String, to path: String, key: String, to keyPath: String, _ console: Console) throws {
    for path in [path, keyPath] where FileSystem.exists(path) { throw CommandFailure("\(path) already exists.") }
    var created: [String] = []
    do throws(SystemError) {
      for (path, text, mode) in [(path, certificate, UInt32(0o644)), (keyPath, key, 0o600)] {
        let file = try OpenFile(path, .writeNew, permissions: mode)
        created.append(path)
        try file.write(Array(text.utf8))
      }
    } catch {
      // An incomplete pair is useless, and would make the next attempt fail.
      for path in created { try? FileSystem.removeFile(path) }
      throw CommandFailure(error.description)
    }
    for path in created { console.out("==> Saved \(path)") }
  }
}
