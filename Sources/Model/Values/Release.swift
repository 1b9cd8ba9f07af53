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
}
