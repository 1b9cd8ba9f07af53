package import Basics

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

extension OutboundRequest {
  /// As many as Go's HTTP client follows.
  package static let redirectsMax = 10

  /// The request that a response asks for (RFC 9110, section 15.4); nil if there is no redirect to follow.
  package func redirected(by response: OutboundResponse) -> OutboundRequest? {
    guard route.followsRedirects, [301, 302, 303, 307, 308].contains(response.status), let location = response.location,
      let old = WebAddress(url), let new = old.following(location)?.address
    else { return nil }
    var next = self
    next.url = new.text
    var dropped: [String] = []
    if (old.isSecure, old.host.lowercased(), old.port) != (new.isSecure, new.host.lowercased(), new.port) {
      // Another server gets no credentials, and must not send the request to a socket on this machine.
      guard !new.host.hasPrefix("%") else { return nil }
      dropped = ["authorization", "cookie", "host", "origin", "proxy-authorization"]
    }
    if response.status == 303 && method != Method("HEAD") || response.status < 303 && method == .post {
      next.method = .get
      next.body = []
      dropped += ["content-length", "content-type"]
    }
    next.headers.removeAll { dropped.contains($0.name.lowercased()) }
    return next
  }
}

extension WebAddress {
  /// Where the `Location` field of a response to this URL leads (RFC 3986, section 5.2), and whether it names a server.
  package func following(_ location: String) -> (address: WebAddress, isAbsolute: Bool)? {
    // With all else escaped, even `%`, the library sees only the structure, and its result decodes to what was written.
    func escaped(_ text: String) -> String {
      PercentEncoding.encode(text.utf8) { PercentEncoding.isUnreserved($0) || ":/?".utf8.contains($0) }
    }
    let location = String(location.prefix { $0 != "#" })
    let absolute = WebAddress(splitting: location.hasPrefix("//") ? "\(scheme):\(location)" : location)
    let base = URL(string: "http://server" + escaped(target))
    let reference = absolute.map { "//server" + $0.target } ?? location
    guard let url = reference.isEmpty ? base : URL(string: escaped(reference), relativeTo: base),
      url.host() == "server",
      let resolved = WebAddress(url.absoluteURL.standardized.absoluteString)
    else { return nil }
    var next = absolute ?? self
    next.target = String(decoding: PercentEncoding.lenientBytes(of: resolved.target.utf8), as: UTF8.self)
    return (next, absolute != nil)
  }
}
