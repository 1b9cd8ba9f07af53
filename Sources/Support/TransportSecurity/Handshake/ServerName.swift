import Basics

/// The server that a client means to reach.
package struct ServerName: Sendable, Equatable {
  /// Any server with a trusted certificate.
  package static let any = ServerName(asked: "", accepted: [])

  /// The name that the client asks for (SNI); "" for none.
  private let asked: String
  /// DNS names and IP addresses, of which the certificate must have one. Errors speak of the first.
  let accepted: [String]

  /// - Parameter name: a DNS name or an IP address.
  package init(_ name: String) { self.init(asked: name, accepted: [name]) }

  /// - Parameter accepted: empty leaves the comparison to the caller.
  package init(asked: String, accepted: [String]) {
    self.asked = asked
    self.accepted = accepted
  }

  /// SNI allows neither an IP address nor a final dot (RFC 6066, section 3).
  var indication: String? {
    let name = asked.hasSuffix(".") ? String(asked.dropLast()) : asked
    return name.isEmpty || IPAddress(host: name) != nil ? nil : name
  }
}

extension IPAddress {
  /// Certificates know no zones, so that of an IPv6 address is dropped.
  init?(host: String) { self.init(String(host.prefix { $0 != "%" })) }
}
