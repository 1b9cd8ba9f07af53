package import Model

/// Whether to match intentions by source or destination.
package enum IntentionSide: String, Sendable, CaseIterable {
  case source, destination
}

extension Intention {
  /// Whether the intention applies to calls from a local service; `*` matches only explicit wildcards. Names are
  /// case-insensitive.
  fileprivate func concerns(_ service: ServiceName) -> Bool { sourcePeer.isEmpty && source.covers(service) }
}

/// Whether one service may connect to another.
package struct IntentionDecision: Sendable, Equatable {
  package var isAllowed: Bool
  /// The matching intention; nil for the default policy.
  package var intention: Intention?

  /// - Parameters:
  ///   - intentions: the intentions for the destination, in order of precedence.
  ///   - allowsByDefault: the result if no intention matches.
  ///   - allowsPermissions: the result if it depends on layer 7 permissions.
  package init(
    source: ServiceName, among intentions: [Intention], allowsByDefault: Bool, allowsPermissions: Bool = false
  ) {
    let fitting = intentions.filter { $0.concerns(source) }
    // Of several intentions whose sources differ only in case, the exact match comes first.
    let found = fitting.first.map { first in
      if first.sourceName == anyService { return first }
      return fitting.first { $0.source == source && $0.destination == first.destination } ?? first
    }
    intention = found
    guard let found else {
      isAllowed = allowsByDefault
      return
    }
    isAllowed = found.permissions.isEmpty ? found.knownAction == .allow : allowsPermissions
  }

  /// The reason, for users.
  package var reason: String {
    guard let intention else { return "Default behavior configured by ACLs" }
    let ends =
      "\(intention.sourceNS)/\(intention.sourceName) => \(intention.destinationNS)/\(intention.destinationName)"
    if intention.permissions.isEmpty {
      return "Matched L4 intention: \(ends) (Precedence: \(intention.precedence), "
        + "Action: \(intention.action.uppercased()))"
    }
    return "Matched L7 intention: \(ends) (Precedence: \(intention.precedence), "
      + "Permissions: \(intention.permissions.count))"
  }
}
