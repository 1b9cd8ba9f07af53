import Model

/// A property of log entries that Consul supports only from some release on, or not at all. Its older servers would crash on
/// such an entry, on every restart too, or apply it differently. What our own servers support follows from the `DataFormat`.
///
/// Fields that older servers ignore are not features, unless ignoring them would grant access that they deny. Where
/// Consul's documentation is ambiguous, a feature names the later release.
package struct LogFeature: Sendable, Hashable {
  /// Its name in messages, with an article.
  package var name: String
  /// The first release of Consul that supports it; nil if none does.
  package var consul: ReleaseNumber?

  package init(name: String, consul: ReleaseNumber?) {
    self.name = name
    self.consul = consul
  }

  package func isKnown(to software: ServerSoftware) -> Bool {
    software.isOursAndRecent || consul.map { software.consul >= $0 } == true
  }

  /// The release that an outdated server has to be upgraded to.
  package func requirement(insteadOf software: ServerSoftware) -> String {
    if software.own == nil, let consul { return "Consul \(consul)" }
    return "\(Release.product) \(Release.productVersion)"
  }
}
