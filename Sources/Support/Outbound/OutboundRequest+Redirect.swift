import Basics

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
      let target = URL(string: location, relativeTo: URL(string: url)), let old = WebAddress(url),
      let new = WebAddress(target.absoluteString)
    else { return nil }
    var next = self
    next.url = target.absoluteString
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
