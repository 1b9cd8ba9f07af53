import ProconsulAgent

/// A release of Envoy.
struct EnvoyVersion: Comparable, CustomStringConvertible {
  let parts: [Int]

  /// Stands in for a release that is not known.
  static let oldest = EnvoyVersion(SupportedEnvoys.oldest.split(separator: ".").compactMap { Int($0) })
  /// The last release known to accept an empty list of CAs.
  static let lastWithEmptyAuthorities = EnvoyVersion([1, 34, .max])

  private init(_ parts: [Int]) { self.parts = parts }

  /// Reads `1.40.0`, also with a suffix such as `-dev`.
  init?(_ text: some StringProtocol) {
    let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
    let parts = number.split(separator: ".", omittingEmptySubsequences: false).compactMap { Int($0) }
    guard parts.count == 3 else { return nil }
    self.parts = parts
  }

  /// Reads what `envoy --version` prints: `envoy  version: COMMIT/1.40.0/Clean/RELEASE/BoringSSL`.
  init?(output: String) {
    guard let start = output.firstRange(of: "version: ")?.upperBound,
      let found = output[start...].split(separator: "/").dropFirst().first.flatMap({ EnvoyVersion($0) })
    else { return nil }
    self = found
  }

  /// The major and the minor number. Releases of one series differ by fixes only.
  var series: ArraySlice<Int> { parts.prefix(2) }

  var isTested: Bool { SupportedEnvoys.tested.contains { EnvoyVersion($0)?.series == series } }

  static func < (a: Self, b: Self) -> Bool { a.parts.lexicographicallyPrecedes(b.parts) }

  var description: String { parts.map(String.init).joined(separator: ".") }
}
