import Basics
import Model

extension PercentEncoding {
  /// Encodes a path; slashes and other characters allowed in paths are kept.
  static func path(_ text: String) -> String {
    encode(text.wireBytes) { isUnreserved($0) || "$&+,/:;=@".utf8.contains($0) }
  }

  /// Encodes a name or value in a query.
  static func query(_ text: String) -> String { encode(text.wireBytes, spaceIsPlus: true) }
}
