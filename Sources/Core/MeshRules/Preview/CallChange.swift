package import Model

/// Calls that the intentions treat differently after a change.
package struct CallChange: Record, Hashable {
  /// From the strictest to the most permissive. A call is `conditional` if permissions or a JWT decide on each request.
  package enum Access: String, Sendable, CaseIterable { case deny, conditional, allow }

  /// At either end, `*` stands for the services that no more specific intention names.
  package var source = ServiceName()
  package var sourcePeer = ""
  package var destination = ServiceName()
  /// The service that the source asks for, if a router, splitter or resolver leads from there to the destination.
  package var upstream: ServiceName?
  /// The `Access` before and after the change. Both are `conditional` if only the conditions change.
  package var before = ""
  package var after = ""
  /// Whether the source is registered, and is configured to make the call.
  package var isRegistered = false

  package init() {}

  /// Such as `web -> api: becomes denied, was allowed (in use)`.
  package var text: String {
    let words = ["allow": "allowed", "deny": "denied", "conditional": "decided per request"]
    let caller = sourcePeer.isEmpty ? source.label : "\(source.label) of peer \(sourcePeer)"
    let path = ([caller, upstream?.label, destination.label].compactMap(\.self)).joined(separator: " -> ")
    let verdict =
      before == after
      ? "the set of allowed requests changes" : "becomes \(words[after] ?? after), was \(words[before] ?? before)"
    return "\(path): \(verdict)" + (isRegistered ? " (in use)" : "")
  }

  package static let schema = Schema<CallChange>("CallChange") {
    $0.field("Source", \.source)
    $0.field("SourcePeer", \.sourcePeer, .omitEmpty)
    $0.field("Destination", \.destination)
    $0.field("Upstream", \.upstream, .omitEmpty)
    $0.field("Before", \.before)
    $0.field("After", \.after)
    $0.field("Registered", \.isRegistered)
  }
}
