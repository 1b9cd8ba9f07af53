import Logging
import ProconsulHTTPServer
import ProconsulTelemetry
import Synchronization

/// Handles query parameters that select data, on routes that do not support them.
///
/// Consul ignores such parameters, and clients send them. They are therefore rejected only where the response could be
/// mistaken for a peer's data or for a key's history, or where a deletion would remove more than a filter selects.
package final class SelectingParameters: Sendable {
  private static let ofPeers: Set = ["peer", "sameness-group"]
  private static let ofHistory: Set = ["at", "history"]
  private static let names = ofPeers.union(ofHistory).union(["filter", "node-meta", "passing", "segment", "tag"])

  /// The pairs of path and parameter that have already caused a warning.
  private let warned = Mutex<Set<[String]>>([])

  package init() {}

  /// Logs a warning the first time that a route ignores a parameter.
  ///
  /// - Parameter path: the route's fixed path, without the caller's suffix.
  package func refusal(_ query: QueryParameters, on route: Route, at path: String) -> HTTPError? {
    for (name, value) in query.pairs where Self.names.contains(name) && Self.selects(name, value) {
      if route.documentation.parameters.contains(name) { continue }
      let wouldDeleteMore = name == "filter" && route.method == .delete && query.has("recurse")
      if wouldDeleteMore || Self.ofPeers.contains(name) || (Self.ofHistory.contains(name) && path.hasPrefix("/v1/kv")) {
        return .badRequest("This route does not support ?\(name); remove it")
      }
      guard warned.withLock({ $0.insert([path, name]).inserted }) else { continue }
      LogOutput.logger("agent.http").warning(
        "a request has a parameter that its route ignores", metadata: ["route": "\(path)", "parameter": "\(name)"])
    }
    return nil
  }

  /// Clients send empty values for options that are not set.
  private static func selects(_ name: String, _ value: String) -> Bool {
    name == "passing" ? GoBool(value)?.isTrue ?? true : !value.isEmpty
  }
}
