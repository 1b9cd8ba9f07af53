import Model

/// A release number such as 1.21.4.
package struct ReleaseNumber: Sendable, Hashable, Comparable, CustomStringConvertible {
  var major: Int
  var minor: Int
  var patch: Int

  package init(_ major: Int, _ minor: Int, _ patch: Int = 0) {
    self.major = major
    self.minor = minor
    self.patch = patch
  }

  /// Ignores suffixes: `1.9.0-beta1` and `1.9.0+ent` are 1.9.0.
  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: ".", maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3, let major = Int(parts[0]), let minor = Int(parts[1]),
      let patch = Int(parts[2].prefix { $0.isASCII && $0.isNumber })
    else { return nil }
    self.init(major, minor, patch)
  }

  /// The release of this program from which a rolling upgrade starts. An older agent is taken to know no more than Consul.
  package static let oldestPeer = ReleaseNumber(0, 5)
  package static let oldestPeerName = "\(Release.product) \(oldestPeer)"

  package var description: String { "\(major).\(minor).\(patch)" }

  package static func < (one: Self, other: Self) -> Bool {
    (one.major, one.minor, one.patch) < (other.major, other.minor, other.patch)
  }
}

/// The software of a server, from the `build` tag in gossip.
package struct ServerSoftware: Sendable, Equatable, CustomStringConvertible {
  /// The release of Consul, or the one that this program is compatible with.
  package var consul: ReleaseNumber
  /// The release of this program; nil for Consul.
  package var own: ReleaseNumber?
  /// The highest format that it supports.
  package var format = DataFormat.unnumbered

  /// - Parameter build: `1.21.4:abcdef01`, or `Release.build` of any release.
  package init?(build: String) {
    let parts = build.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = parts.first, let consul = ReleaseNumber(first) else { return nil }
    self.consul = consul
    guard parts.count == 2, parts[1].hasPrefix(Release.buildMarker) else { return }
    own = ReleaseNumber(parts[1].dropFirst(Release.buildMarker.count + 1)) ?? ReleaseNumber(0, 1)
    format = parts[1].split(separator: "+").dropFirst().first.flatMap { DataFormat(String($0)) } ?? .unnumbered
  }

  package var isOursAndRecent: Bool { own.map { $0 >= .oldestPeer } ?? false }

  package var description: String { own.map { "\(Release.product) \($0)" } ?? "Consul \(consul)" }
}
