/// Which program this is, and which release of Consul it stands in for.
public enum Release {
  /// The program's own name and version.
  public static let product = "Proconsul"
  public static let productVersion = "0.2.0"
  /// The release of Consul whose interfaces the program speaks. Clients look at it to choose what they send.
  public static let version = "1.21.4"
  /// Stands in `build` where Consul has the commit that it was built from.
  public static let buildMarker = "proconsul"
  /// What an agent tells the others in gossip. Consul looks at what is in front of the colon, this program at its own release, too.
  public static let build = "\(version):\(buildMarker)-\(productVersion)"

  @available(*, deprecated, renamed: "buildMarker")
  public static let revision = buildMarker
  /// That of release 0.1, in RFC 3339.
  @available(*, deprecated, message: "The library has no date. An agent reports its own at /v1/agent/version.")
  public static let buildDate = "2026-11-21T00:00:00Z"
}
