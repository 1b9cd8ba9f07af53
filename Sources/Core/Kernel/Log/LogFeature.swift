import Model

/// A property of log entries that servers support only from some release on. Older servers would crash on such an
/// entry, on every restart too, or apply it differently.
///
/// Fields that older servers ignore are not features, unless ignoring them would grant access that they deny. Where
/// Consul's documentation is ambiguous, a feature names the later release.
package struct LogFeature: Sendable, Hashable {
  /// Its name in messages, with an article.
  package var name: String
  /// The first release of Consul that supports it; nil if none does.
  package var consul: ReleaseNumber?
  /// The first release of this program that supports it.
  package var own: ReleaseNumber

  package init(name: String, consul: ReleaseNumber?, own: ReleaseNumber = ReleaseNumber(0, 1)) {
    self.name = name
    self.consul = consul
    self.own = own
  }

  /// `CommandOrigin.current`. Commands do not wait for it: they are logged with the origin `firstRelease` instead.
  package static let rulesOfConsul = LogFeature(
    name: "a change by the rules of Consul", consul: ReleaseNumber(0, 0), own: ReleaseNumber(0, 2))

  package func isKnown(to software: ServerSoftware) -> Bool {
    if let release = software.own { return release >= own }
    return consul.map { software.consul >= $0 } ?? false
  }

  /// The release that an outdated server has to be upgraded to.
  package func requirement(insteadOf software: ServerSoftware) -> String {
    if software.own == nil, let consul { return consul.description }
    return "\(Release.product) \(own)"
  }
}
