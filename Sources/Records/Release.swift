/// The identity of this program, and the Consul release that it is compatible with.
public enum Release {
  /// The program's own name and version.
  public static let product = "Proconsul"
  public static let productVersion = "0.6.0"
  /// The Consul release whose interfaces the program implements. Clients use it to detect features.
  public static let version = "1.21.4"
  /// Takes the place of Consul's commit hash in `build`.
  public static let buildMarker = "proconsul"
  /// The `build` tag in gossip. Consul reads the part before the colon; Proconsul also reads its own version, and the
  /// highest data format that it supports.
  public static let build = "\(version):\(buildMarker)-\(productVersion)+\(DataFormat.newest)"
}
