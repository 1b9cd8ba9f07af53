import Model
import ProconsulAWS
import ProconsulAgent

/// The version report. Tools parse these lines, so they have Consul's format.
enum VersionReport {
  /// Versions of the protocol between agents.
  private static let spokenProtocol = 2
  private static let understoodProtocols = 2...3

  static var pretty: String {
    """
    Consul v\(Release.version)
    Revision \(Commit.revision)
    Build Date \(Commit.date)
    Protocol \(spokenProtocol) spoken by default, understands \(understoodProtocols.lowerBound) to \
    \(understoodProtocols.upperBound) (agents agree on the version automatically)
    \(Release.product) v\(Release.productVersion)

    """
  }

  static var json: String {
    var writer = JSONWriter()
    writer.beginObject()
    for (name, text) in [
      ("Version", Release.version), ("Revision", Commit.revision), ("Prerelease", ""),
      ("BuildDate", Commit.date),
    ] {
      writer.member(name)
      writer.string(text)
    }
    writer.member("RPC")
    writer.beginObject()
    for (name, number) in [
      ("Default", spokenProtocol), ("Min", understoodProtocols.lowerBound), ("Max", understoodProtocols.upperBound),
    ] {
      writer.member(name)
      writer.integer(number)
    }
    writer.endObject()
    writer.endObject()
    return String(decoding: prettyJSON(writer.bytes), as: UTF8.self).trimmed
  }
}

/// `consul version`
enum VersionCommand {
  private static let format = ReportFormat.flag

  static var command: Command {
    Command(
      usage: "Usage: consul version [options]",
      about: "Prints the version of this program and the protocols it supports.",
      flags: [format.any]
    ) { invocation in
      let isJSON = try ReportFormat.isJSON(named: invocation[format])
      invocation.console.out(isJSON ? VersionReport.json : VersionReport.pretty)
      return 0
    }
  }
}
