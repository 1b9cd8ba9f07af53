import Logging
import Model
import ProconsulHTTPServer
import ProconsulTelemetry
import Synchronization

/// Handles the query parameters that a route does not list.
///
/// Consul ignores such parameters, and clients send them. They are therefore rejected only where the response could be
/// mistaken for a peer's data or for a key's history, or where a write could change more than its sender intended.
package final class UnlistedParameters: Sendable {
  private static let ofPeers: Set = ["peer", "sameness-group"]
  private static let ofHistory: Set = ["at", "history"]
  /// The parameters that select data.
  private static let selecting = ofPeers.union(ofHistory).union(["filter", "node-meta", "passing", "segment", "tag"])
  /// The parameters that hold a write back. No route may ignore them.
  private static let guards = ["cas", "dry-run"]
  /// The parameters that say where a write takes effect.
  private static let places = ["dc", "datacenter", "ns", "partition"]
  /// The parameters that any route accepts.
  private static let common = Set(places + ["token", "pretty", "stale", "consistent"])
  /// The options that client libraries for Consul add to requests of any kind.
  private static let ofLibraries: Set = [
    "index", "wait", "hash", "near", "cached", "max_stale", "leader", "connect", "relay-factor", "local-only", "global",
    "merge-central-config",
  ]
  /// Mistakes that `nearest` does not find, in lower case: other words for a parameter, and slips in very short names.
  private static let synonyms = [
    "namespace": "ns", "sn": "ns", "cd": "dc", "ca": "cas", "cs": "cas", "modifyindex": "cas", "modify-index": "cas",
    "modify_index": "cas", "check-and-set": "cas", "recursive": "recurse",
  ]
  /// Free text, without which a write has the same effect.
  private static let remarks = ["note", "reason"]

  /// The pairs of path and parameter that have already caused a warning.
  private let warned = Mutex<Set<[String]>>([])

  package init() {}

  /// Logs a warning the first time that a route ignores a parameter that selects data.
  package func refusal(_ query: QueryParameters, on route: Route, of endpoint: Endpoint) -> HTTPError? {
    let listed = route.documentation.parameters
    for (name, value) in query.pairs {
      if Self.selecting.contains(name) {
        guard Self.selects(name, value), !listed.contains(name) else { continue }
        if Self.ofPeers.contains(name) || (Self.ofHistory.contains(name) && endpoint.path.hasPrefix("/v1/kv"))
          || Self.sweeps(query, route, endpoint)
        {
          return Self.unsupported(name)
        }
        warnOnce(of: name, at: endpoint.path)
      } else if !route.method.isSafe, !listed.contains(name), !Self.common.contains(name),
        let refusal = Self.refusal(ofWrite: query, name, value, route, endpoint)
      {
        return refusal
      }
    }
    return nil
  }

  private static func refusal(
    ofWrite query: QueryParameters, _ name: String, _ value: String, _ route: Route, _ endpoint: Endpoint
  ) -> HTTPError? {
    if ofLibraries.contains(name), !route.documentation.isAddition || !sweeps(query, route, endpoint) { return nil }
    if guards.contains(name) { return name == "cas" && value.isEmpty ? nil : unsupported(name) }
    let listed = route.documentation.parameters.filter { !remarks.contains($0) }
    let candidates = listed + guards + places
    guard let meant = synonyms[name.lowercased()] ?? name.nearest(among: candidates), candidates.contains(meant) else {
      return sweeps(query, route, endpoint) ? unsupported(name) : nil
    }
    if places.contains(meant) {
      if value.isEmpty || value == Scope.defaultName { return nil }
    } else if !listed.contains(meant) {
      return unsupported(name)
    }
    return .badRequest("Unknown parameter \(name.goQuoted); did you mean \(meant.goQuoted)?")
  }

  /// Whether the request is a write that covers everything that it does not narrow down.
  private static func sweeps(_ query: QueryParameters, _ route: Route, _ endpoint: Endpoint) -> Bool {
    if route.method.isSafe { return false }
    return endpoint.traits.contains(.sweeps)
      || (route.documentation.parameters.contains("recurse") && query.isOn("recurse"))
  }

  private static func unsupported(_ name: String) -> HTTPError {
    .badRequest("This route does not support ?\(name.printable()); remove it")
  }

  private func warnOnce(of name: String, at path: String) {
    guard warned.withLock({ $0.insert([path, name]).inserted }) else { return }
    LogOutput.logger("agent.http").warning(
      "a request has a parameter that its route ignores", metadata: ["route": "\(path)", "parameter": "\(name)"])
  }

  /// Clients send empty values for options that are not set.
  private static func selects(_ name: String, _ value: String) -> Bool {
    name == "passing" ? Bool(goText: value) ?? true : !value.isEmpty
  }
}
