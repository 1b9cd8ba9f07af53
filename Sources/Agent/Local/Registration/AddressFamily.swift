import ProconsulSystem

/// The family of an IP address in text form, under the name that tagged addresses use.
enum AddressFamily: String {
  case ipv4, ipv6

  /// Nil for anything other than an IP address, such as a host name.
  init?(of text: String) {
    if Platform.parseIPv4(text) != nil {
      self = .ipv4
    } else if Platform.parseIPv6(text) != nil {
      self = .ipv6
    } else {
      return nil
    }
  }
}
