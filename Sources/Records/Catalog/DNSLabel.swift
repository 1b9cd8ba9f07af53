package enum DNSLabel {
  /// A warning about a name that is valid in the catalog but not in DNS (RFC 1035 section 2.3.4); nil for other names.
  ///
  /// - Parameter kind: what is named, such as `Service tag`.
  package static func warning(_ kind: String, _ name: String) -> String? {
    guard name.isName(allowing: "-") else {
      return
        "\(kind) \"\(name)\" is not a valid DNS label, so DNS lookups may miss it. Use only letters, digits and hyphens."
    }
    guard name.utf8.count > 63 else { return nil }
    return "\(kind) \"\(name)\" is too long for a DNS label, so DNS lookups cannot find it. Shorten it to 63 bytes."
  }
}

extension NodeService {
  /// They are logged, and the service is registered nevertheless.
  package var nameWarnings: [String] {
    ([DNSLabel.warning("Service name", service)] + tags.map { DNSLabel.warning("Service tag", $0) }).compactMap(\.self)
  }
}
