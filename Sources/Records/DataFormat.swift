/// The number that says what a datacenter's state, its snapshots and its data directories may contain. It only rises, and a
/// feature that stores something new asks whether it is high enough (docs/internals/releasing.md).
package struct DataFormat: Sendable, Hashable, Comparable, LosslessStringConvertible {
  package let number: UInt64

  /// Stands for all data without a number: that of Consul, and of our releases up to 0.5.
  package static let unnumbered = DataFormat(17)
  /// Commands follow today's rules without being marked.
  package static let firstNumbered = DataFormat(18)
  /// The highest format that this release reads, and that of a new cluster.
  package static let newest = firstNumbered

  package init(_ number: UInt64) { self.number = number }

  package init?(_ text: String) {
    guard let number = UInt64(text) else { return nil }
    self.number = number
  }

  package var description: String { String(number) }

  /// Why this release cannot use something that has this format; nil if it can.
  package func refusal(of subject: String) -> String? {
    guard self > .newest else { return nil }
    return
      "\(subject) has data format \(self), but \(Release.product) \(Release.productVersion) reads only formats up to "
      + "\(Self.newest)"
  }

  package static func < (one: Self, other: Self) -> Bool { one.number < other.number }
}
