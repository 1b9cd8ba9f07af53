/// The share of a service's instances that must be healthy for discovery to rely on their checks. Below it, DNS and `?passing`
/// name the failing instances, too. Instances state it in their metadata, so that it travels wherever they do.
package struct DiscoveryThreshold: Sendable, Equatable {
  package static let metaKey = "discovery-threshold"

  /// From 0 to 100.
  package let percent: Int

  /// - Parameter text: a whole percentage such as `30%`.
  package init?(_ text: String) {
    let digits = text.dropLast()
    guard text.hasSuffix("%"), digits.allSatisfy(\.isNumber), let percent = Int(digits), percent <= 100 else {
      return nil
    }
    self.percent = percent
  }
}

extension NodeService {
  package var discoveryThreshold: DiscoveryThreshold? {
    meta[DiscoveryThreshold.metaKey].flatMap(DiscoveryThreshold.init)
  }

  var thresholdProblems: [String] {
    guard let text = meta[DiscoveryThreshold.metaKey], discoveryThreshold == nil else { return [] }
    return ["the metadata \(DiscoveryThreshold.metaKey) is \(text.goQuoted); use a percentage from 0% to 100%"]
  }
}
