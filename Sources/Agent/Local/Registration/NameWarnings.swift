import Model

/// Names that are valid in the catalog but not in DNS. They are logged, not rejected.
enum NameWarnings {
  /// The longest label of a DNS name (RFC 1035 section 2.3.4).
  static let labelLengthMax = 63

  static func warnings(for service: NodeService) -> [String] {
    var warnings: [String] = []
    if !isLabel(service.service) {
      warnings.append(
        "Service name \"\(service.service)\" is not a valid DNS label, so DNS lookups may miss it. Use only "
          + "letters, digits and hyphens.")
    } else if service.service.utf8.count > labelLengthMax {
      warnings.append(
        "Service name \"\(service.service)\" is too long for a DNS label, so DNS lookups cannot find it. Shorten it to 63 bytes."
      )
    }
    for tag in service.tags where !isLabel(tag) {
      warnings.append(
        "Service tag \"\(tag)\" is not a valid DNS label, so DNS lookups may miss it. Use only letters, digits and hyphens."
      )
    }
    for tag in service.tags where isLabel(tag) && tag.utf8.count > labelLengthMax {
      warnings.append(
        "Service tag \"\(tag)\" is too long for a DNS label, so DNS lookups cannot find it. Shorten it to 63 bytes.")
    }
    return warnings
  }

  private static func isLabel(_ text: String) -> Bool { text.isName(allowing: "-") }
}
